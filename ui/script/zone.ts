// The field for another zone suggests those that the browser knows.
document.getElementById("zones")?.append(...["UTC", ...Intl.supportedValuesOf("timeZone")].map((zone: string): HTMLOptionElement => new Option(zone)));
