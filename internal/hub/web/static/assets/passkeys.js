// Runs the WebAuthn ceremony of a form with data-passkey, and submits the response.
(function () {
  'use strict'
  var form = document.querySelector('form[data-passkey]')
  var button = form.querySelector('button')
  var problem = form.querySelector('[role=alert]')
  var reasons = {
    NotAllowedError: 'The request was canceled or timed out. Try again.',
    InvalidStateError: 'This device already has a passkey for your account.',
    SecurityError: 'Passkeys work only at the public address of this hub.'
  }

  function bytes(text) {
    return Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), function (c) { return c.charCodeAt(0) })
  }

  function text(buffer) {
    return btoa(String.fromCharCode.apply(null, new Uint8Array(buffer))).replace(/\+/g, '-').replace(/\//g, '_').replace(/=+$/, '')
  }

  function options() {
    var o = JSON.parse(form.dataset.options).publicKey
    var known = o.allowCredentials || o.excludeCredentials || []
    o.challenge = bytes(o.challenge)
    if (o.user) o.user.id = bytes(o.user.id)
    known.forEach(function (c) { c.id = bytes(c.id) })
    return { publicKey: o }
  }

  function submit(credential) {
    var r = credential.response
    var response = r.getTransports ? { transports: r.getTransports() } : {}
    var names = ['clientDataJSON', 'attestationObject', 'authenticatorData', 'signature', 'userHandle']
    names.forEach(function (name) { if (r[name]) response[name] = text(r[name]) })
    form.elements.passkey.value = JSON.stringify({ id: credential.id, rawId: text(credential.rawId), type: credential.type, response: response })
    form.submit()
  }

  function fail(message) {
    problem.textContent = message
    problem.hidden = false
  }

  if (!window.PublicKeyCredential) return fail('This browser does not support passkeys at this address.')

  form.addEventListener('submit', function (event) {
    event.preventDefault()
    problem.hidden = true
    navigator.credentials[form.dataset.passkey](options()).then(submit).catch(function (e) { fail(reasons[e.name] || e.message) })
  })
  button.disabled = false
})()
