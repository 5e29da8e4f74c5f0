extends: [[spectral:oas, recommended]]
