// Reports are drawn by the server, which must know the browser's time zone to let days begin at local midnight.
document.cookie = `__Host-zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}; Path=/; Secure; SameSite=Lax`;

// The field for another zone suggests those that the browser knows.
document.getElementById("zones")?.append(...["UTC", ...Intl.supportedValuesOf("timeZone")].map((zone: string): HTMLOptionElement => new Option(zone)));
