// Takes a form's pictures with the counter's camera, and puts each into its file field. Without this, staff choose files.
// Photos and chosen files are shown on a canvas, so that the page's policy need not allow blob: pictures.

const faults: Record<string, string> = {
  NotAllowedError: "The browser may not use the camera. Allow it in the address bar, or choose a file.",
  NotFoundError: "No camera was found. Connect one, or choose a file.",
};
const otherFault = "The camera does not respond. Close other programs that use it, or choose another camera or a file.";

/** Opens a camera at its highest usual resolution, which a document's small print needs. If it is gone, any other will do. */
async function openCamera(id: string | null): Promise<MediaStream> {
  try {
    return await navigator.mediaDevices.getUserMedia({ video: { width: { ideal: 3840 }, height: { ideal: 2160 }, ...(id && { deviceId: { exact: id } }) } });
  } catch (e) {
    if (id && ["OverconstrainedError", "NotFoundError"].includes((e as Error).name)) return openCamera(null);
    throw e;
  }
}

/** The longest side of a preview, in pixels: twice what the page shows. */
const previewSide = 1280;

function draw(preview: HTMLCanvasElement, picture: HTMLCanvasElement | ImageBitmap): void {
  const scale = Math.min(1, previewSide / Math.max(picture.width, picture.height));
  preview.width = Math.ceil(picture.width * scale);
  preview.height = Math.ceil(picture.height * scale);
  preview.getContext("2d")?.drawImage(picture, 0, 0, preview.width, preview.height);
}

function setUp(dialog: HTMLDialogElement): void {
  const video = dialog.querySelector("video") as HTMLVideoElement;
  const cameras = dialog.querySelector("select") as HTMLSelectElement;
  const shutter = dialog.querySelector("#shutter") as HTMLButtonElement;
  const fault = dialog.querySelector("[role=alert]") as HTMLElement;
  let choice = ""; // the storage key of the camera for this kind of picture
  let keep: (photo: Blob, frame: HTMLCanvasElement) => void;
  let turn = 0; // tells an answer that comes after the dialog has closed or another camera was chosen

  function stop(): void {
    turn++;
    for (const track of (video.srcObject as MediaStream | null)?.getTracks() ?? []) track.stop();
    video.srcObject = null;
    shutter.disabled = true;
  }

  function fail(text: string): void {
    stop();
    fault.textContent = text;
    fault.hidden = false;
  }

  async function start(): Promise<void> {
    stop();
    fault.hidden = true;
    const mine = turn;
    let id = localStorage.getItem(choice);
    try {
      const stream = await openCamera(id);
      const track = stream.getVideoTracks()[0];
      if (mine !== turn) return track?.stop();
      track?.addEventListener("ended", (): void => fail(otherFault));
      id = track?.getSettings().deviceId ?? null;
      video.srcObject = stream;
    } catch (e) {
      if (mine !== turn) return;
      fail(faults[(e as Error).name] ?? otherFault);
    }
    const all = (await navigator.mediaDevices.enumerateDevices()).filter((d) => d.kind === "videoinput" && d.deviceId);
    cameras.replaceChildren(...all.map((d, i) => new Option(d.label || `Camera ${i + 1}`, d.deviceId, false, d.deviceId === id)));
  }

  video.addEventListener("playing", (): void => {
    shutter.disabled = false;
    if (document.activeElement !== cameras) shutter.focus();
  });
  cameras.addEventListener("change", (): void => {
    localStorage.setItem(choice, cameras.value);
    void start();
  });
  shutter.addEventListener("click", (): void => {
    const frame = document.createElement("canvas"), mine = turn;
    frame.width = video.videoWidth;
    frame.height = video.videoHeight;
    frame.getContext("2d")?.drawImage(video, 0, 0);
    shutter.disabled = true;
    frame.toBlob((photo: Blob | null): void => {
      if (mine !== turn) return;
      if (!photo) return fail(otherFault);
      keep(photo, frame);
      dialog.close();
    }, "image/jpeg", 0.92);
  });
  dialog.querySelector("#camera-cancel")?.addEventListener("click", (): void => dialog.close());
  dialog.addEventListener("close", stop);

  for (const field of document.querySelectorAll<HTMLElement>("[data-camera]")) {
    const input = field.parentElement?.querySelector("input") as HTMLInputElement;
    const preview = field.querySelector("canvas") as HTMLCanvasElement;
    const take = field.querySelector(".take") as HTMLElement, remove = field.querySelector(".remove") as HTMLElement;
    const unshown = field.querySelector(".unshown") as HTMLElement;
    const showPhoto = (shown: boolean): void => {
      preview.hidden = remove.hidden = !shown;
      unshown.hidden = true;
      take.querySelector("span")?.replaceChildren(shown ? "Retake" : "Use the camera");
    };
    take.addEventListener("click", (): void => {
      choice = `gatehouse.camera.${field.dataset.camera}`;
      keep = (photo: Blob, frame: HTMLCanvasElement): void => {
        const files = new DataTransfer();
        files.items.add(new File([photo], "camera.jpg", { type: photo.type }));
        input.files = files.files;
        draw(preview, frame);
        showPhoto(true);
      };
      dialog.querySelector("h2")?.replaceChildren(field.dataset.label ?? "");
      dialog.showModal();
      cameras.blur(); // the shutter gets the focus once there is a picture
      void start();
    });
    remove.addEventListener("click", (): void => {
      input.value = "";
      showPhoto(false);
      take.focus();
    });
    input.addEventListener("change", async (): Promise<void> => {
      showPhoto(false);
      const file = input.files?.[0];
      if (!file) return;
      const picture = await createImageBitmap(file).catch((): null => null); // the node reads more formats than a browser
      if (file === input.files?.[0]) {
        if (picture) draw(preview, picture);
        preview.hidden = !picture;
        unshown.hidden = !!picture;
        remove.hidden = false;
      }
      picture?.close();
    });
    field.hidden = false;
  }
}

const dialog = document.getElementById("camera");
if (dialog instanceof HTMLDialogElement && "mediaDevices" in navigator) setUp(dialog);

export {};
