// Lets staff choose a file for a setting that holds a picture in base64. Without this, they paste the text.

for (const text of document.querySelectorAll<HTMLTextAreaElement>("textarea[data-picture]:enabled")) {
  const chooser = document.createElement("input");
  chooser.type = "file";
  chooser.accept = "image/png";
  chooser.className = "input";
  chooser.ariaLabel = "Choose a PNG file";
  chooser.addEventListener("change", (): void => {
    const file = chooser.files?.[0];
    if (!file) return;
    const reader = new FileReader();
    reader.addEventListener("load", (): void => {
      text.value = (reader.result as string).replace(/^.*,/, "");
      text.dispatchEvent(new Event("input", { bubbles: true }));
    });
    reader.readAsDataURL(file.slice(0, 40 << 10)); // enough for the node to say that it is too large
  });
  text.after(chooser);
}
