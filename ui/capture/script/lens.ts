// Gets a sharp picture of a document from a phone's rear cameras. Browsers that cannot do something ignore or refuse it.

/** The parts of the Image Capture specification that TypeScript's library lacks. */
interface Abilities extends MediaTrackCapabilities {
  focusMode?: string[];
  focusDistance?: { min?: number };
  zoom?: { min: number; max: number };
  torch?: boolean;
}

/** At this zoom, a card fills the guide from 20 cm with the usual lens of 24 mm. Many phones cannot focus nearer. */
const documentZoom = 2;

function abilities(track: MediaStreamTrack): Abilities {
  return track.getCapabilities?.() ?? {};
}

function apply(track: MediaStreamTrack, wishes: object[]): void {
  const constraints = track.getConstraints();
  track.applyConstraints({ ...constraints, advanced: [...(constraints.advanced ?? []).filter((c) => !("torch" in c)), ...wishes] }).catch(() => {});
}

/** Focuses and zooms for a document. */
export function setUp(track: MediaStreamTrack): { hasTorch: boolean } {
  const { zoom, torch } = abilities(track);
  const wishes: object[] = [{ focusMode: "continuous" }];
  if (zoom && track.getSettings().facingMode === "environment") wishes.push({ zoom: Math.max(zoom.min, Math.min(zoom.max, documentZoom)) });
  apply(track, wishes);
  return { hasTorch: !!torch };
}

export function switchTorch(track: MediaStreamTrack, torch: boolean): void {
  apply(track, [{ torch }]);
}

/**
 * Returns the rear camera that focuses nearest, if the open one is a rear camera that says it cannot focus. A phone opens one
 * camera at a time, so it stops the track before it tries the others.
 */
export async function findNearLens(open: MediaStreamTrack): Promise<string | undefined> {
  const { deviceId, facingMode } = open.getSettings();
  if (facingMode !== "environment" || (abilities(open).focusMode?.includes("continuous") ?? true)) return undefined;
  open.stop();
  let [best, nearest]: [string | undefined, number] = [undefined, Infinity];
  for (const device of await navigator.mediaDevices.enumerateDevices().catch(() => [])) {
    if (device.kind !== "videoinput" || device.deviceId === deviceId) continue;
    const stream = await navigator.mediaDevices.getUserMedia({ video: { deviceId: { exact: device.deviceId } } }).catch(() => undefined);
    for (const track of stream?.getVideoTracks() ?? []) {
      const { focusMode, focusDistance } = abilities(track);
      const distance = focusDistance?.min || 1; // metres
      if (track.getSettings().facingMode === "environment" && focusMode?.includes("continuous") && distance < nearest) {
        [best, nearest] = [device.deviceId, distance];
      }
      track.stop();
    }
  }
  return best;
}
