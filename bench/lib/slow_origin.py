"""A git origin on loopback HTTP, for the benchmarks in Python."""
import os, subprocess, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


def serve(folder: Path, tips: dict[str, float]) -> ThreadingHTTPServer:
    """Serves `folder`/o.git, and notes in `tips` when main first had each commit."""
    class Origin(BaseHTTPRequestHandler):
        """A read takes 0.1 s and a push 0.5 s."""
        protocol_version = "HTTP/1.1"
        def log_message(self, *args: object) -> None: pass
        def do_GET(self) -> None:
            path, _, query = self.path.partition("?")
            data = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            time.sleep(0.5 if path.endswith("receive-pack") else 0.1)
            env = dict(PATH=os.environ["PATH"], GIT_PROJECT_ROOT=str(folder), GIT_HTTP_EXPORT_ALL="1", PATH_INFO=path, QUERY_STRING=query, REMOTE_USER="u", REQUEST_METHOD=self.command,
                       CONTENT_TYPE=self.headers.get("Content-Type", ""), HTTP_CONTENT_ENCODING=self.headers.get("Content-Encoding", ""), GIT_PROTOCOL=self.headers.get("Git-Protocol", ""))
            head, _, body = subprocess.run(["git", "http-backend"], input=data, env=env, capture_output=True).stdout.partition(b"\r\n\r\n")
            tips.setdefault((folder / "o.git/refs/heads/main").read_text().strip(), time.time())
            self.send_response(200)
            for line in [*head.decode().split("\r\n"), f"Content-Length: {len(body)}"]: self.send_header(*line.split(": ", 1))
            self.end_headers()
            self.wfile.write(body)
        do_POST = do_GET

    server = ThreadingHTTPServer(("127.0.0.1", 0), Origin)
    server.handle_error = lambda *_: None  # A waiter may still read while the files are removed.
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server
