# Nigeria: the slip with the National Identification Number. Its oldest form prints no date of birth.
name: nin-slip
type: identity_card
issuer: NGA
base: captions
titles: [NIN Slip, National Identification Number, National Identity Management System]
shows: '.*NIGERIA|^NGA$|.*(NIN|NUMBER) ?SLIP'
lifelong: true
one_sided: true
fields:
  number: {captions: [NIN, National Identification Number], pattern: '\d{4} ?\d{3} ?\d{4}', anywhere: '\d{4} ?\d{3} ?\d{4}'}
  given_names: {captions: [Middle name]}
  other: {captions: [Tracking ID, National Identification Number Slip, NIN Slip]}
