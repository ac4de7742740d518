package rest

import (
	"encoding/base64"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
)

// encodeCursor returns an opaque page cursor for the ID of the last item shown.
func encodeCursor(id string) string { return base64.RawURLEncoding.EncodeToString([]byte(id)) }

func decodeCursor(text *api.Cursor) (string, error) {
	if text == nil {
		return "", nil
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(*text)
	if err != nil || len(b) == 0 || len(b) > 64 || strings.ContainsRune(string(b), 0) {
		return "", badCursor()
	}
	return string(b), nil
}

func badCursor() error {
	return problem.New(problem.BadValue, "the cursor does not come from an earlier page").WithField("cursor")
}

func parseLimit(n *api.Limit) (int, error) {
	if n == nil {
		return defaultLimit, nil
	}
	if *n < 1 || *n > maxLimit {
		return 0, problem.New(problem.BadValue, "limit must be between 1 and %d", maxLimit).WithField("limit")
	}
	return *n, nil
}

// parsePage returns the ID after which a page of a list starts, and its size.
func parsePage(cursor *api.Cursor, limit *api.Limit) (after string, n int, err error) {
	if n, err = parseLimit(limit); err == nil {
		after, err = decodeCursor(cursor)
	}
	return after, n, err
}

// nextPage returns the cursor after a full page of n rows, and nil after a shorter one.
func nextPage[T any](rows []T, n int, id func(T) string) *string {
	if len(rows) != n {
		return nil
	}
	return new(encodeCursor(id(rows[n-1])))
}
