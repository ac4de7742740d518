# A licence whose title was not read, or is in another script, is known by its field numbers.
name: iso-18013-untitled
base: iso-18013
shows: '4 ?[AB][.)]? ?\d\d[./-]\d\d[./-]\d{2,4}|^4[AB][.)]$'
