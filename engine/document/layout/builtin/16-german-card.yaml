# Germany: the number has no caption.
name: german-card
type: identity_card
issuer: DEU
base: captions
titles: [Personalausweis]
shows: 'DEUTSCHLAND|GERMANY'
