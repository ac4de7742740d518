# India: Aadhaar. The number must not be stored in full.
name: aadhaar
type: identity_card
issuer: IND
base: captions
titles: [Aadhaar, Government of India, Unique Identification Authority]
shows: '[0-9X]{4} ?[0-9X]{4} ?\d{4}'
names: whole
lifelong: true
one_sided: true
fields:
  name: {above: birth}
  number: {pattern: '[0-9X]{4} ?[0-9X]{4} ?\d{4}', anywhere: '[0-9X]{4} ?[0-9X]{4} ?\d{4}', mask: true}
  other: {captions: [VID, Enrolment No, Download Date, Mobile No]}
words:
  headings: [Aadhaar, Unique Identification]
