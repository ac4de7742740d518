package capture

import (
	"net/http"
	"sync/atomic"
	"testing"

	"gatehouse/ui/browser/tabtest"
)

func TestMain(m *testing.M) { tabtest.Main(m) }

// site serves whatever view a test sets, so that a test can reach any state and fault at once. The tests of
// appliance/web/capture run the page against a node.
type site struct {
	*http.ServeMux
	url  string
	view atomic.Pointer[View]
}

func newSite(t *testing.T) *site {
	t.Helper()
	s, pages := &site{ServeMux: http.NewServeMux()}, newPages(t)
	s.HandleFunc("GET /page", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; "+
			"connect-src 'self'; worker-src 'self'; form-action 'self'; require-trusted-types-for 'script'; trusted-types gatehouse-worker")
		_ = pages.Render(w, s.view.Load()) // fails only if the browser has gone
	})
	s.HandleFunc("GET /assets/{name}", func(w http.ResponseWriter, r *http.Request) {
		a, _ := pages.Asset(r.PathValue("name"))
		w.Header().Set("Content-Type", a.Type)
		w.Header().Set("Cache-Control", "max-age=3600")
		w.Write(a.Bytes)
	})
	s.url = tabtest.Serve(t, s)
	return s
}

// stubCamera replaces the camera. The variable camera chooses "live", "frozen" or the name of an error. Its picture
// is too dark for the automatic shutter.
const stubCamera = `
window.camera = sessionStorage.camera ?? "live";
navigator.mediaDevices.getUserMedia = async () => {
	if (camera.endsWith("Error")) throw new DOMException("", camera);
	const canvas = Object.assign(document.createElement("canvas"), { width: 160, height: 120 });
	const context = canvas.getContext("2d");
	const stream = canvas.captureStream();
	let n = 0;
	const timer = setInterval(() => {
		if (!stream.active) clearInterval(timer);
		if (camera === "frozen" && n > 0) return;
		context.fillStyle = "rgb(30, 36, 44)";
		context.fillRect(0, 0, 160, 120);
		context.fillStyle = "rgb(44, 50, 58)";
		context.fillRect(0, 0, 1 + n++ * 7 % 159, 120);
	}, 80);
	return stream;
};`

// open opens a tab with the stub of a camera.
func (s *site) open(t *testing.T) *tabtest.Tab {
	t.Helper()
	b := tabtest.Open(t)
	b.Preload(stubCamera)
	return b
}

// show loads the page of a view.
func (s *site) show(b *tabtest.Tab, v *View) {
	s.view.Store(v)
	b.Go(s.url + "/page")
}
