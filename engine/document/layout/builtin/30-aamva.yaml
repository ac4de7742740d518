# Licences of the United States and Canada (AAMVA DL/ID Card Design Standard). 5 is not the licence's number.
name: aamva
type: driving_licence
base: captions
titles: [Driver License, Driver's License, Driver's Licence, Driver Licence, Operator License, Operator's Licence, Learner Permit, Instruction Permit]
dates: month_first
names: given_first
one_sided: true
fields:
  surname: {labels: ['1'], captions: [LN]}
  given_names: {labels: ['2'], captions: [FN]}
  name: {labels: ['1,2'], above: address}
  birth: {labels: ['3']}
  issued: {labels: [4a], captions: [ISS]}
  expiry: {labels: [4b]}
  number:
    labels: [4d]
    captions: [DL, DLN, DL No, DL Number, LIC, LIC No, ID, IDN, ID No, 'No', Number, Customer No, Customer Number, Customer ID, OLN, CDL]
    anywhere: '[A-Z][A-Z0-9]{0,2} ?[A-Z0-9]{4,7}\d[A-Z0-9]{0,2}' # Digits alone may be an audit number.
  sex: {labels: ['15']}
  other:
    labels: ['5', '8', '9', 9a, '12', '16', '17', '18', '19']
    captions: [DD, Class, End, Endorsements, Rest, Restr, RSTR, Restrictions, HGT, WGT, HT, WT, Eyes, Hair, Donor, Veteran, Under 21 until, Under 18 until,
      Audit, Control No, Document No, Dups]
words:
  headings: [USA, Not for federal, Federal limits apply, Commercial, Enhanced, Organ donor, Governor, Commissioner, Director]
  USA: [USA, Alabama, Alaska, Arizona, Arkansas, California, Colorado, Connecticut, Delaware, District of Columbia, Florida, Georgia, Hawaii, Idaho, Illinois,
    Indiana, Iowa, Kansas, Kentucky, Louisiana, Maine, Maryland, Massachusetts, Michigan, Minnesota, Mississippi, Missouri, Montana, Nebraska, Nevada,
    New Hampshire, New Jersey, New Mexico, New York, North Carolina, North Dakota, Ohio, Oklahoma, Oregon, Pennsylvania, Rhode Island, South Carolina,
    South Dakota, Tennessee, Texas, Utah, Vermont, Virginia, Washington, Wisconsin, Wyoming]
  CAN: [CAN, Alberta, British Columbia, Manitoba, New Brunswick, Newfoundland, Nova Scotia, Ontario, Prince Edward Island, Saskatchewan, Yukon, Nunavut,
    Northwest Territories]
