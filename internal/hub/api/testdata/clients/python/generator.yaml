post_hooks: [] # formatting the generated code only takes time
