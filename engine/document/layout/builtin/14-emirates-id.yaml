# United Arab Emirates: identity card. The number identifies the holder, and the MRZ is on the back.
name: emirates-id
type: identity_card
issuer: ARE
base: captions
shows: '784-?(19|20)\d\d-?\d{7}-?\d'
names: whole
fields:
  number: {captions: [ID Number]}
