package appliance

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
)

// supportSettings returns the node's startup settings for the vendor's support: paths and addresses, but no
// file contents. Forwarding addresses cannot contain a password.
func (n *Node) supportSettings() map[string]string {
	return map[string]string{
		"data": n.Data, "listen": n.Listen, "names": strings.Join(n.Names, " "), "certificate": n.Certificate, "seal_file": n.SealFile,
		"hsm_library": n.HSM.Library, "hsm_token": n.HSM.Token, "hsm_pin_file": n.HSM.PINFile,
		"peer": n.Peer, "peer_listen": n.PeerListen, "node_name": n.Name,
		"zone": n.Location.Zone, "site": n.Location.Site, "country": n.Location.Country,
		"queue": fmt.Sprint(n.Queue), "stall": n.Stall.String(), "reserve_bytes": fmt.Sprint(n.Reserve), "workers": fmt.Sprint(n.engine.Workers()),
		"applicant_days": fmt.Sprint(n.Attempts.Keep.Hours() / 24), "applicant_documents": fmt.Sprint(n.Attempts.Documents),
		"accept_specimens": fmt.Sprint(n.AcceptSpecimens), "demo": fmt.Sprint(n.Demo), "fonts_dir": n.FontsDir,
		"forward": strings.Join(n.Forward, " "), "webhook_allow": fmt.Sprint(n.WebhookNetworks),
		"webhook_ca": n.WebhookAuthority, "provider_allow": fmt.Sprint(n.ProviderNetworks),
		"capture": n.Capture.Listen, "capture_url": n.Capture.URL, "capture_certificate": n.Capture.Certificate, "capture_proxy": fmt.Sprint(n.Capture.Proxies),
		"processors": fmt.Sprint(runtime.NumCPU()), "gomaxprocs": fmt.Sprint(runtime.GOMAXPROCS(0)),
	}
}

// settingsDigest returns the SHA-256 of the node's startup settings. The configuration file is not signed, so each start
// records the digest, and an edit shows in the audit log. It leaves out the settings for inference and logging.
func (n *Node) settingsDigest() string {
	all := n.supportSettings()
	all["console"], all["key"], all["capture_key"] = n.Console, n.Key, n.Capture.Key
	for _, name := range []string{"processors", "gomaxprocs", "workers"} {
		delete(all, name)
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(sum, "%s=%q\n", name, all[name])
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
