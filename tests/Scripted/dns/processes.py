"""Starts and asks the processes of the tests in this folder."""
import http.client, os, shlex, subprocess, tempfile, time, unittest
from pathlib import Path

ACTORS = shlex.split(os.environ["ACTORS"])
RESOLVER = "127.0.0.1 -p 5353"


def enter_namespace():
    """Returns a folder for the files of the test."""
    assert os.getpid() == 1, "start this file with tests/Scripted/dns/run"
    subprocess.run("ip link set lo up".split(), check=True)
    folder = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    os.environ["XDG_DATA_HOME"] = folder
    return Path(folder)


def start(*command):
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    unittest.addModuleCleanup(lambda: (process.kill(), process.communicate()))
    return process


def until(what, condition):
    end = time.monotonic() + 90
    while time.monotonic() < end:
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(0.2)
    raise TimeoutError(what)


def get(host, port, path, method="GET", body=None, headers={}):
    connection = http.client.HTTPConnection(host, port, timeout=20)
    try:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


def dig(query, server="127.0.0.1"):
    return subprocess.run(f"dig -r @{server} +tries=1 {query}".split(), capture_output=True, text=True).stdout


def short(query, server="127.0.0.1"):
    return sorted(dig("+short " + query, server).splitlines())


def start_resolver(folder):
    # With stub-prime, unbound uses the zone's own NS records. It refuses all other names.
    (folder / "unbound.conf").write_text(f"""server:
          interface: 127.0.0.1@5353
          username: ""
          chroot: ""
          pidfile: ""
          directory: "{folder}"
          use-syslog: no
          module-config: "subnetcache iterator"
          send-client-subnet: 127.0.0.1
          send-client-subnet: ::1
          do-not-query-localhost: no
          use-caps-for-id: yes
          qname-minimisation-strict: yes
          local-zone: "." refuse
          local-zone: "cdn.test." transparent
        stub-zone:
          name: "cdn.test."
          stub-addr: 127.0.0.1
          stub-prime: yes
        remote-control:
          control-enable: no
        """)
    start("unbound", "-d", "-c", folder / "unbound.conf")
    until("unbound", lambda: "REFUSED" in dig("other.example", RESOLVER))
