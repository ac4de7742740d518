# The identification card that a US state issues in place of a licence.
name: us-id-card
type: identity_card
base: aamva
titles: [Identification Card]
shows: '[A-Z]{2},? \d{5}(-?\d{4})?'
