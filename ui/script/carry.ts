// A form with data-carry also sends the fields of the form that it names, so that the next page can show them again.
addEventListener("formdata", (e: Event): void => {
  if (!(e instanceof FormDataEvent) || !(e.target instanceof HTMLFormElement)) return;
  const other = document.getElementById(e.target.dataset.carry ?? "");
  if (!(other instanceof HTMLFormElement)) return;
  new FormData(other).forEach((value: FormDataEntryValue, name: string): void => {
    if (!e.formData.has(name)) e.formData.set(name, value);
  });
}, true);
