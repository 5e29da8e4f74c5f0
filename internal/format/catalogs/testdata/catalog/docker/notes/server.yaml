name: notes
image: fixture/notes
type: server
meta: {category: productivity, tags: [notes, files]}
about:
  title: Notes
  description: Keeps notes in a folder of the machine.
  icon: http://fixture.example/icon.png
source: {project: https://github.com/fixture/notes, commit: 0123456789abcdef0123456789abcdef01234567, directory: src/notes}
requirement: desktop
run:
  command: ["--root", "{{notes.folder|volume-target|into}}"]
  volumes: ["{{notes.folder|volume|into}}"]
  disableNetwork: true
config:
  secrets:
    - {name: notes.key, env: NOTES_KEY, example: <KEY>, description: Key for encryption}
    - {name: notes.old, env: NOTES_OLD_KEY, required: false}
  env:
    - {name: NOTES_MODE, example: fast, value: "{{notes.mode}}"}
    - {name: NOTES_FIXED, value: 7}
  parameters:
    type: object
    properties:
      folder: {type: array, items: {type: string}, description: Folder of the notes}
      mode: {type: string, enum: [fast, safe], default: safe}
    required: [folder, mode]
