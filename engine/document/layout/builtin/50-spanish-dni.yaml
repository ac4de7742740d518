# Spain: Documento Nacional de Identidad.
name: spanish-dni
type: identity_card
issuer: ESP
base: captions
titles: [Documento nacional de identidad, IDESP, Primer apellido, Segundo apellido]
shows: 'ESPA[NÑ]A|IDESP'
