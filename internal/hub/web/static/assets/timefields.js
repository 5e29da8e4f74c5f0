// The hub reads times in UTC. This shows the fields of a form in the browser's time zone, and converts them back when it is sent.
(function () {
  'use strict'

  function minutes(date) {
    return date.toISOString().slice(0, 16)
  }

  document.querySelectorAll('input[type=datetime-local]').forEach(function (field) {
    if (field.value) {
      var shown = new Date(field.value + 'Z')
      field.value = minutes(new Date(shown.getTime() - shown.getTimezoneOffset() * 60000))
    }

    field.labels[0].textContent = field.labels[0].textContent.replace('UTC', Intl.DateTimeFormat().resolvedOptions().timeZone)
    field.form.addEventListener('formdata', function (e) {
      if (field.value) e.formData.set(field.name, minutes(new Date(field.value)))
    })
  })
})()
