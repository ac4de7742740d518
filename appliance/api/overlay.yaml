overlay: 1.0.0
info: {title: What every operation has and the gate reads, version: "1"}
actions:
  - target: $.paths.*.parameters[?(@["$ref"] == "#/components/parameters/Version")]
    remove: true
  - target: $.paths.*.parameters[?(@["$ref"] == "#/components/parameters/Language")]
    remove: true
  - target: $.paths.*.*.parameters[?(@["$ref"] == "#/components/parameters/IfMatch")]
    remove: true
  - target: $.components.schemas.Consent # released programs set it as a value, not a pointer
    update: {x-go-type-skip-optional-pointer: true, x-omitzero: true}
