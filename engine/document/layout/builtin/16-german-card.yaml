# Germany: the number has no caption, and no letter O.
name: german-card
type: identity_card
issuer: DEU
base: captions
titles: [Personalausweis]
shows: 'DEUTSCHLAND|GERMANY'
fields:
  number: {pattern: '[LMNPRTVWXY][0-9CFGHJKLMNPRTVWXYZ]{8}', anywhere: '[LMNPRTVWXY][0-9CFGHJKLMNPRTVWXYZ]{8}'}
