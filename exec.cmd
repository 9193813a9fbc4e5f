@rem `npm start` uses `exec`, so that signals reach Flotilla and not only a shell. cmd.exe lacks it, and runs this file.
@%*
