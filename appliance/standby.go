package appliance

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/web/https"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// RunStandby follows a backup in the standby's directory c.Data, and serves only probes and metrics on
// c.Listen. It calls listening once it does. It returns nil when ctx ends, or the result of a promotion, after
// which the same configuration opens a node.
func RunStandby(ctx context.Context, c Config, listening func(address string)) (*offline.PromotionResult, error) {
	result, err := runStandby(ctx, c, nil, listening)
	for errors.Is(err, state.ErrDamaged) && task.Sleep(ctx, time.Second) == nil {
		result, err = runStandby(ctx, c, err, listening)
	}
	return result, err
}

// runStandby is RunStandby until the state turns out to be damaged. damage is that error of the previous call.
func runStandby(ctx context.Context, c Config, damage error, listening func(address string)) (_ *offline.PromotionResult, err error) {
	n, err := New(c) // for its defaults
	if err != nil {
		return nil, err
	}
	c = n.Config
	c.Now = n.clock.Source() // a standby has no voters to follow
	// The settings of the future node are checked now, and not in the middle of a disaster.
	if _, refusals := c.validate(); len(refusals) > 0 {
		return nil, refusals[0]
	}
	if err := keys.AllowGroupAccess(c.Data, c.GroupAccess); err != nil {
		return nil, err
	}
	s, err := offline.OpenStandby(ctx, offline.StandbyConfig{Data: c.Data, SealFile: c.SealFile, HSM: c.HSM, Reserve: c.Reserve, Every: c.BackupEvery / 5,
		Watch: 6 * c.BackupEvery, Log: c.Log, Now: c.Now, Damage: damage})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.View(c.checkMode); err != nil {
		return nil, err
	}
	if err := s.RenewCertificate(c.apiFiles()); err != nil {
		return nil, err
	}
	cert, _ := c.apiCertificate()
	server, err := https.Listen(c.Listen)
	if err != nil {
		return nil, err
	}
	defer server.Close()
	pages, err := manual.NewServer(c.Manual)
	if err != nil {
		return nil, err
	}
	server.Prepare(pages.Beside(newStandbyHandler(s, c.Version)), cert.TLSConfig(false), c.Log)
	go func() {
		if err := server.Serve(); err != nil {
			c.Log.Error("the standby no longer serves its probes and metrics", "error", err)
		}
	}()
	var renewing sync.WaitGroup
	defer renewing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	renewing.Go(func() {
		for range task.Every(ctx, renewEvery, nil) {
			if err := s.RenewCertificate(c.apiFiles()); err != nil {
				c.Log.Warn("the standby's certificate could not be renewed", "error", err)
			}
		}
	})
	listening(server.Address())
	return s.Run(ctx)
}

// newStandbyHandler answers every request but the probes and the metrics with 503, so that clients and load
// balancers try the other site.
func newStandbyHandler(s *offline.Standby, version string) http.Handler {
	respond := func(status int, contentType, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", contentType)
			w.Header().Set("Cache-Control", "no-store")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body+"\n")
		}
	}
	metrics := health.NewStandbyMetrics(version, func() (health.StandbyFigures, error) {
		status, err := s.Status()
		if err != nil {
			return health.StandbyFigures{}, err
		}
		return health.StandbyFigures{Report: status.StandbyReport, Following: status.Condition == offline.Following}, nil
	})
	mux := http.NewServeMux()
	mux.Handle("GET /livez", respond(http.StatusOK, "text/plain; charset=utf-8", "ok"))
	mux.Handle("GET /readyz", respond(http.StatusServiceUnavailable, "application/json", `{"checks":[],"ready":false}`))
	mux.Handle("/", respond(http.StatusServiceUnavailable, "application/problem+json", `{"type":"urn:gatehouse:problem:unavailable",`+
		`"title":"The cluster cannot answer now","status":503,`+
		`"detail":"this server is a standby, and serves nobody until it is promoted","next":"use the primary site"}`))
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		scheme, key, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		switch client, err := s.Authenticate(key); {
		case err != nil || !strings.EqualFold(scheme, "Bearer"):
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, "the metrics need an API key of the cluster", http.StatusUnauthorized)
		case !slices.ContainsFunc(access.RouteOf("getMetrics").Roles, func(r access.Role) bool { return slices.Contains(client.Roles, string(r)) }):
			http.Error(w, "the metrics need the role monitor", http.StatusForbidden)
		case !s.IsPlatformTenant(client.Tenant):
			http.Error(w, "only the tenant that runs the cluster sees a standby's metrics", http.StatusForbidden)
		default:
			metrics.ServeHTTP(w, r)
		}
	})
	return mux
}
