# Malaysia: MyKad. It has no captions, and its name and address look alike, so only the number is read.
name: mykad
type: identity_card
issuer: MYS
base: captions
titles: [MyKad, Kad Pengenalan]
names: whole
lifelong: true
one_sided: true
fields:
  number: {pattern: '\d{6}-\d\d-\d{4}', anywhere: '\d{6}-\d\d-\d{4}'}
