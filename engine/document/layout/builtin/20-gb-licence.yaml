# Great Britain: the driver number is followed by the issue number, which is no part of it.
name: gb-licence
issuer: GBR
base: iso-18013
shows: '[A-Z][A-Z9]{4}\d{6}[A-Z][A-Z9]\d[A-Z0-9]{2}(\d\d)?'
fields:
  number: {pattern: '[A-Z][A-Z9]{4}\d{6}[A-Z][A-Z9]\d[A-Z0-9]{2}', anywhere: '[A-Z][A-Z9]{4}\d{6}[A-Z][A-Z9]\d[A-Z0-9]{2}'}
