# Malaysia: MyKad. It has no captions, and its name and address look alike, so only the number is read.
name: mykad
type: identity_card
issuer: MYS
base: captions
titles: [MyKad, Kad Pengenalan]
names: whole
lifelong: true
one_sided: true
