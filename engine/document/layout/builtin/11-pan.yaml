# India: Permanent Account Number card. Cards from before 2017 print the holder's name, the father's name and
# the date of birth without captions.
name: pan
type: identity_card
issuer: IND
base: captions
titles: [Income Tax Department, Permanent Account Number]
names: whole
lifelong: true
one_sided: true
fields:
  name: {above: birth}
  number: {captions: [Permanent Account Number, Permanent Account Number Card], pattern: '[A-Z]{5}\d{4}[A-Z]', anywhere: '[A-Z]{5}\d{4}[A-Z]'}
words:
  headings: [Income Tax, Govt. of India]
