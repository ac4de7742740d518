package rest

import (
	"errors"
	"net/http"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
)

// versionHeader is the header in which a client states the API version that it was written for.
const versionHeader = "Gatehouse-Version"

// UsesCurrentVersion reports whether the client knows version 2 or a later one. A client that names no
// version gets that of the first release.
func UsesCurrentVersion(r *http.Request) bool { return len(r.Header.Values(versionHeader)) > 0 }

// usesVersion3 reports whether the client knows the values that version 3 has added.
func usesVersion3(r *http.Request) bool {
	return slices.Contains(r.Header.Values(versionHeader), string(api.ApiVersionN3))
}

func checkVersion(r *http.Request) error {
	for _, v := range r.Header.Values(versionHeader) {
		if !api.ApiVersion(v).Valid() {
			return problem.New(problem.BadValue, "unknown version %.20q; this node knows 2 and 3", v).WithField(versionHeader).
				WithAdvice("send " + versionHeader + ": " + string(api.ApiVersionN3) + ", or leave the header out for the answers of version 1")
		}
	}
	return nil
}

// EventStream is the media type of server-sent events.
const EventStream = "text/event-stream"

// CheckRequest returns an error if the request has an unknown API version, or a query parameter that is not
// listed in queries.
func CheckRequest(r *http.Request, queries []string) error {
	return errors.Join(checkVersion(r), checkQueryParams(queries, r))
}
