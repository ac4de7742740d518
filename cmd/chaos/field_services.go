package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	balancerName = "idv" + domain
	balancerURL  = "https://" + balancerName
	// servicesCertificate is the certificate of Keycloak and rsyslog. Each node has a copy at the same path.
	servicesCertificate = "/etc/ssl/services.pem"
	servicesKey         = "/etc/ssl/services.key"
	syslogSink          = "syslog+tls://siem" + domain + ":6514?ca=" + servicesCertificate
	syslogFile          = "/var/log/gatehouse.jsonl"
	haproxyFile         = "/etc/haproxy/haproxy.cfg"
)

// example returns the first block of code in a language on a page of docs/operations, so that the trial runs what
// the manual says.
func example(page, language string) string {
	text, err := os.ReadFile(filepath.Join("docs/operations", page))
	must(err)
	return find(string(text), "(?s)```"+language+"\n(.*?)```")
}

// find returns what the pattern's group matches in a page.
func find(page, pattern string) string {
	found := regexp.MustCompile(pattern).FindStringSubmatch(page)
	require(found != nil, "a page lacks %s: %.3000s", pattern, page)
	return found[1]
}

// bootServices boots the server with the bank's other systems, and has its rsyslog receive events over TLS.
func (t *trial) bootServices() {
	t.services = t.bootFrom(t.servicesRoot, &server{name: "services", names: []string{balancerName, "login" + domain, "siem" + domain}})
	t.services.save("etc/rsyslog.conf", `global(workDirectory="/var/spool/rsyslog" maxMessageSize="32k" defaultNetstreamDriverCAFile="`+servicesCertificate+`"
	defaultNetstreamDriverCertFile="`+servicesCertificate+`" defaultNetstreamDriverKeyFile="`+servicesKey+`")
module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="anon")
input(type="imtcp" port="6514")
template(name="event" type="string" string="%msg%\n")
if $app-name == "gatehouse" then action(type="omfile" file="`+syslogFile+`" template="event")
`)
	t.on(t.services, "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=services -out "+servicesCertificate+
		" -keyout "+servicesKey+" -addext subjectAltName=DNS:login"+domain+",DNS:siem"+domain, "systemctl restart rsyslog")
}

// requireSyslog waits until rsyslog has stored an event about the session, and all earlier events of every log.
func (t *trial) requireSyslog(session string) {
	t.until("rsyslog has stored every event up to those of "+session, func() bool {
		text, _ := os.ReadFile(t.services.path(syslogFile)) // rsyslog creates it for the first event
		stored := map[string]map[int]bool{}
		for line := range strings.Lines(string(text[:bytes.LastIndexByte(text, '\n')+1])) {
			event := decode[struct {
				Log string
				Seq int
			}](line)
			if stored[event.Log] == nil {
				stored[event.Log] = map[int]bool{}
			}
			stored[event.Log][event.Seq] = true
		}
		for _, numbers := range stored {
			if slices.Max(slices.Collect(maps.Keys(numbers))) != len(numbers)-1 {
				return false
			}
		}
		return bytes.Contains(text, []byte(session))
	})
}

// requireBalanced waits until HAProxy sends requests to these nodes, and to no other.
func (t *trial) requireBalanced(servers ...*server) {
	// After a start, HAProxy counts a server as up until its first check. Fields 2, 18 and 37 are name, state and last check.
	const up = `echo show stat | socat - /run/haproxy/admin.sock | awk -F, '$1 == "gatehouse" && $2 != "BACKEND" && $18 ~ /^UP/ {print $2, $37}'`
	want := ""
	for _, s := range servers {
		want += s.name + " L7OK\n"
	}
	t.await(t.services, up, func(out string) bool { return out == want })
}

// connectBalancer follows docs/operations/configure.md#add-a-load-balancer.
func (t *trial) connectBalancer() {
	config := example("configure.md", "haproxy")
	t.services.save(find(config, `ca-file (\S+)`), string(t.ca))
	t.services.save(haproxyFile, string(t.services.read(haproxyFile))+config)
	t.on(t.services, "systemctl restart haproxy")
	t.requireBalanced(t.primary...)
}

// redirectServices tells HAProxy and Prometheus of the server that has taken a lost one's place. They keep their one CA.
func (t *trial) redirectServices(lost, next *server) {
	t.on(t.services, fmt.Sprintf("sed -i s/%s/%s/g %s", lost.name, next.name, haproxyFile), "systemctl restart haproxy")
	t.setUpMonitoring()
}
