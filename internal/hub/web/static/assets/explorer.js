// Sends the form of an API operation, and shows the response as text.
(function () {
  'use strict'
  var form = document.querySelector('form[data-path]')
  var answer = document.getElementById('answer')

  function request() {
    var path = form.dataset.path
    var query = new URLSearchParams()
    var options = { method: form.dataset.method, headers: { Accept: 'application/json' } }
    form.querySelectorAll('[data-in]').forEach(function (field) {
      if (field.dataset.in === 'path') path = path.replace('{' + field.name + '}', encodeURIComponent(field.value))
      else if (!field.value) return
      else if (field.dataset.in === 'query') query.append(field.name, field.value)
      else options.headers[field.name] = field.value
    })
    var key = document.getElementById('api-key')
    if (key && key.value) options.headers.Authorization = 'Bearer ' + key.value
    var body = document.getElementById('body')
    if (body) {
      options.headers['Content-Type'] = 'application/json'
      options.body = body.value
    }
    var words = query.toString()
    return fetch(path + (words ? '?' + words : ''), options)
  }

  function show(status, text) {
    try { text = JSON.stringify(JSON.parse(text), null, 2) } catch (e) { /* it is no JSON */ }
    answer.querySelector('h2 span').textContent = status
    answer.querySelector('code').textContent = text.length > 200000 ? text.slice(0, 200000) + '\n…' : text
    answer.hidden = false
    answer.scrollIntoView({ block: 'nearest' })
  }

  form.addEventListener('submit', function (e) {
    e.preventDefault()
    request().then(function (r) {
      return r.text().then(function (text) { show(r.status + ' ' + r.statusText, text) })
    }).catch(function (err) { show('failed', String(err)) })
  })
})()
