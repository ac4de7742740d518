# Spain: the number that the MRZ repeats is the card's own, and not the holder's DNI.
name: spanish-dni
type: identity_card
issuer: ESP
base: captions
titles: [Documento nacional de identidad, IDESP, Primer apellido, Segundo apellido]
shows: 'ESPA[NÑ]A|IDESP'
fields:
  number: {pattern: '([A-Z] ?){3}\d{6}', anywhere: '([A-Z] ?){3}\d{6}'}
