package capture

import (
	"testing"

	"gatehouse/store/testtier"
)

// threeLenses gives the stub a front camera, and two rear ones of which the default cannot focus. It logs what the page applies.
const threeLenses = `{
const open = navigator.mediaDevices.getUserMedia;
const lenses = { wide: { focusMode: ["manual"] }, front: { focusMode: ["continuous"] },
	main: { focusMode: ["continuous"], zoom: { min: 1, max: 8 }, torch: true } };
Object.assign(window, { opened: [], applied: [] });
navigator.mediaDevices.enumerateDevices = async () => Object.keys(lenses).map((deviceId) => ({ kind: "videoinput", deviceId }));
navigator.mediaDevices.getUserMedia = async ({ video }) => {
	const [deviceId, stream] = [video.deviceId?.exact ?? "wide", await open()];
	opened.push(deviceId);
	Object.assign(stream.getVideoTracks()[0], {
		getSettings: () => ({ deviceId, facingMode: deviceId === "front" ? "user" : "environment" }),
		getCapabilities: () => lenses[deviceId],
		applyConstraints: async ({ advanced }) => applied.push(...advanced),
	});
	return stream;
};
}`

func TestDocumentGetsTheLensThatFocuses(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	b := s.open(t)
	b.Preload(threeLenses)
	s.show(b, fullView(Front))
	b.Click("#torch")
	b.Until(`opened.at(-1) === "main" && applied.some((c) => c.zoom === 2) && applied.some((c) => c.torch)`)
	s.show(b, fullView(Back))
	b.See("[data-phase=live]")
	b.Until(`String(opened) === "main"`)
}

func TestCameraThatNeverAnswersGetsAdvice(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	b := s.open(t)
	b.Preload(`navigator.mediaDevices.getUserMedia = () => new Promise(() => {});
		{ const every = setInterval; window.setInterval = (f) => every(f, 5) }`)
	s.show(b, fullView(Selfie))
	b.Until(`document.querySelector("#remedy").innerText.includes("Inside an app")`)
}
