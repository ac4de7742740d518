package rest

import (
	"net/http"
	"regexp"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/state"
)

// entityTag matches our ETags: an object's version, and for a session also a hash of its body. They are weak, because a version leaves
// out part of the body.
var entityTag = regexp.MustCompile(`^(?:W/)?"([0-9a-f]{1,64})(?:_[0-9a-f]{1,64})?"$`)

// objectRoute matches the routes that return a whole object, and not a part or a file of it.
var objectRoute = regexp.MustCompile(`^GET /v1/[a-z-]+(/\{[a-z]+\}(/record)?)?$`)

func formatTag(version string) string { return `W/"` + version + `"` }

// useVersions gives the response to a read the ETag of its object, and makes a change rest on If-Match. The version is read before the
// body, so that it is never the newer of the two.
func (r *request) useVersions() error {
	o, isVersioned := access.ObjectOf(r.URL.Path)
	seen := &access.Seen{State: r.server.Sources.State, Tenant: r.who.Tenant, Object: o}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		if isVersioned && o.Kind != state.ObjectSession && objectRoute.MatchString(r.who.Route) { // a session may be waited for
			r.version, _ = seen.Current() // a damaged row is for the handler to report
		}
		return nil
	}

	tag := strings.Join(r.Header.Values("If-Match"), ",")
	match := entityTag.FindStringSubmatch(tag)
	switch {
	case tag == "" || tag == "*":
		return nil
	case !isVersioned:
		return problem.New(problem.BadValue, "this route does not take If-Match").WithField("If-Match")
	case match == nil:
		return problem.New(problem.BadValue, "If-Match must be one ETag that this API has sent").WithField("If-Match").
			WithAdvice("read the object, and copy its ETag unchanged")
	}
	seen.Version = match[1]
	r.who.Seen = seen
	return nil
}

// readTags returns the ETags of the caller's objects of a kind that has only a list, by their ids. It must be called before the list is read.
func (r *request) readTags(kind state.ObjectKind) (map[string]*string, error) {
	return state.Read(r.server.Sources.State, func(v *state.View) (map[string]*string, error) {
		tags := map[string]*string{}
		for _, o := range v.ObjectsOfKind(r.who.Tenant, kind) {
			version, err := v.VersionOf(r.who.Tenant, o)
			if err != nil {
				return nil, err
			}
			tags[o.ID] = new(formatTag(version))
		}
		return tags, nil
	})
}
