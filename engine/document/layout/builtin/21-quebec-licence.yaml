# Quebec's licence follows AAMVA, but has only the French title that European licences have too.
name: quebec-licence
issuer: CAN
base: aamva
titles: [Permis de conduire]
shows: 'QU[EÉ]BEC'
fields:
  number: {pattern: '[A-Z]\d{4}-\d{6}-\d\d', anywhere: '[A-Z]\d{4}-\d{6}-\d\d'}
