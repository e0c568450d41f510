namespace Actors.Testing;

/// <summary>Requirements of tests. A test is skipped where one is missing. In CI it fails instead, so that no skip hides a problem.</summary>
internal static class Needs
{
    /// <summary>Debian's package wamerican: 104,334 lines that nobody of this project wrote.</summary>
    public const string WordList = "/usr/share/dict/american-english";

    public const string DokuWikiFolder = "/usr/share/dokuwiki";

    public const string PostgresFolder = "/usr/lib/postgresql";

    /// <summary>Whether this is a Linux with bash, GNU's coreutils and util-linux. Alpine has BusyBox instead.</summary>
    public static bool HasGnuTools { get; } = OperatingSystem.IsLinux() && !File.Exists("/etc/alpine-release");

    public static void GnuTools() => RequireOnLinux(HasGnuTools, "bash, GNU's coreutils and util-linux");

    /// <param name="reason">Such as "to send signals".</param>
    public static void Linux(string reason) => Require(OperatingSystem.IsLinux(), $"Linux, {reason}");

    /// <param name="reason">Such as "for modes of files".</param>
    public static void Unix(string reason) => Require(!OperatingSystem.IsWindows(), $"Linux or macOS, {reason}");

    public static void MoreLoopbackAddresses() => Require(!OperatingSystem.IsMacOS(), "127.0.0.2 and the like, which macOS does not have");

    public static void RootAndNetworkNamespaces() =>
        RequireOnLinux(Environment.IsPrivilegedProcess && HasGnuTools && OnPath("ip"), "root and ip(8), to make network namespaces");

    public static void RootAndMounts() =>
        RequireOnLinux(Environment.IsPrivilegedProcess && HasGnuTools && OnPath("mount"), "root and mount(8), to mount a small disk");

    public static void RootAndTunnels() => RequireOnLinux(
        Environment.IsPrivilegedProcess && HasGnuTools && OnPath("ip") && File.Exists("/dev/net/tun"),
        "root, ip(8) and /dev/net/tun, to lose and delay packets");

    public static void Words() => Require(File.Exists(WordList), $"{WordList} (Debian: wamerican)");

    public static void Promtool() => RequireOnLinux(OnPath("promtool"), "promtool (Debian: prometheus)");

    public static void OpenSsl() => RequireOnLinux(OnPath("openssl"), "openssl (Debian: openssl)");

    public static void DokuWiki() =>
        RequireOnLinux(OnPath("php") && Directory.Exists(DokuWikiFolder), "DokuWiki (Debian: php-cgi and dokuwiki)");

    public static void Django() => RequireOnLinux(OnPath("django-admin"), "Django 5 or later (conda-forge: django)");

    public static void Vite() => RequireOnLinux(OnPath("vite"), "Vite (npm: vite)");

    public static void Ffmpeg() => RequireOnLinux(OnPath("ffmpeg"), "ffmpeg (Debian: ffmpeg)");

    public static void Nginx() => RequireOnLinux(OnPath("nginx"), "nginx (Debian: nginx)");

    public static void Postgres() => RequireOnLinux(Directory.Exists(PostgresFolder), "PostgreSQL (Debian: postgresql)");

    public static void MariaDb() => RequireOnLinux(OnPath("mariadbd"), "MariaDB (Debian: mariadb-server-core)");

    public static void Pebble() => RequireOnLinux(OnPath("pebble"), "pebble, as a server of ACME (Debian: pebble)");

    public static void Dig() => RequireOnLinux(OnPath("dig"), "dig (Debian: bind9-dnsutils)");

    public static void Aws() => RequireOnLinux(OnPath("aws"), "the AWS command line, to sign URLs (Debian: awscli)");

    public static void SeaweedFs() => RequireOnLinux(OnPath("weed"), "weed, as a server of S3 (conda-forge: seaweedfs)");

    public static void Chromium() => RequireOnLinux(OnPath("chromium"), "chromium (Debian: chromium)");

    public static bool OnPath(string program) => Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator).Append("/usr/sbin")
        .Any(folder => File.Exists(Path.Combine(folder, program)));

    public static void RequireOnLinux(bool isThere, string what) => Require(OperatingSystem.IsLinux() && isThere, $"Linux with {what}");

    private static void Require(bool isThere, string what)
    {
        if (isThere)
            return;
        Assert.False(Environment.GetEnvironmentVariable("CI") == "true", $"CI must have {what}: this test may not be skipped there");
        Skip.If(true, $"needs {what}");
    }
}
