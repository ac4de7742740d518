# An American licence whose title was not read is known by its address.
name: aamva-untitled
base: aamva
shows: '[A-Z]{3}, ?[A-Z]{2} \d{5}(-?\d{4})?$'
