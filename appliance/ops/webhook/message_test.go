package webhook

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
)

// memberNames returns the paths of all JSON members of a type.
func memberNames(prefix string, of reflect.Type) (names []string) {
	if of.Kind() == reflect.Pointer {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct {
		return nil
	}

	for _, field := range reflect.VisibleFields(of) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "" {
			names = append(names, prefix+name)
			names = append(names, memberNames(prefix+name+".", field.Type)...)
		}
	}
	return names
}

func TestMessageIsAsDescribed(t *testing.T) {
	sent := memberNames("", reflect.TypeFor[message]())
	described := memberNames("", reflect.TypeFor[api.WebhookMessage]())
	assert.ElementsMatch(t, sent, described, "the members of WebhookMessage in openapi.yaml")
}
