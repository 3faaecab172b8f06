"""The components that the console and the portal share: rendering, macros, styles, scripts and code samples."""
