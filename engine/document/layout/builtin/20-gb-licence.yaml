# Great Britain: the licence is known by its driver number.
name: gb-licence
issuer: GBR
base: iso-18013
shows: '[A-Z][A-Z9]{4}\d{6}[A-Z][A-Z9]\d[A-Z0-9]{2}(\d\d)?'
