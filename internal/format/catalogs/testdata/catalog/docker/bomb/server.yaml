a: &a [x, x]
b: &b [*a, *a]
name: bomb
type: server
about: {title: *b}
