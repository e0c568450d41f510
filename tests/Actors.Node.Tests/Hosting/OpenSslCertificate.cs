using System.Diagnostics;

namespace Actors.Tests.HostingTests;

/// <summary>A certificate with its key, made by the program openssl. An authority among them issues further ones.</summary>
/// <param name="Stem">The path of the files, without their endings.</param>
/// <param name="Issuer">Null for a root.</param>
internal sealed record OpenSslCertificate(string Stem, OpenSslCertificate? Issuer)
{
    public const string Pkcs1 = "genrsa -traditional 2048";
    public const string Pkcs8 = "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256";
    public const string Ec = "ecparam -name prime256v1 -genkey";
    public const string Wildcard = "subjectAltName=critical,DNS:*.shop.default.svc";
    public const string Authority = "basicConstraints=critical,CA:true";

    public string Pem => File.ReadAllText(Stem + ".crt");

    private string Chain => Issuer is null ? "" : Pem + Issuer.Chain;

    public static OpenSslCertificate Root(string folder) => Make(folder, "root", Authority, Pkcs8, 1000, null);

    /// <summary>Issues a certificate. Its extensions are separated by spaces. It has no subject if the name is empty.</summary>
    public OpenSslCertificate Issue(string name, string extensions = Wildcard, string key = Pkcs8, int days = 90) =>
        Make(Path.GetDirectoryName(Stem)!, name, extensions, key, days, this);

    /// <summary>Writes or renews a folder as Kubernetes does it with a secret of cert-manager.</summary>
    public string Mount(OpenSslCertificate authority, string? folder = null)
    {
        folder ??= Stem;
        var version = Directory.CreateDirectory(Path.Combine(folder, $"..{Guid.NewGuid():n}"));
        foreach (var (name, text) in new[] { ("tls.crt", Chain), ("tls.key", File.ReadAllText(Stem + ".key")), ("ca.crt", authority.Pem) })
        {
            File.WriteAllText(Path.Combine(version.FullName, name), text);
            File.SetAttributes(Path.Combine(version.FullName, name), FileAttributes.ReadOnly);
            if (!File.Exists(Path.Combine(folder, name)))
                File.CreateSymbolicLink(Path.Combine(folder, name), $"..data/{name}");
        }

        Directory.CreateSymbolicLink(Path.Combine(folder, "..data_tmp"), version.Name);
        Run(folder, "mv", "-T ..data_tmp ..data");
        return folder;
    }

    private static OpenSslCertificate Make(string folder, string name, string extensions, string key, int days, OpenSslCertificate? issuer)
    {
        var id = $"{Guid.NewGuid():n}";
        File.WriteAllText(Path.Combine(folder, $"{id}.key"), Run(folder, "openssl", key));
        File.WriteAllLines(Path.Combine(folder, $"{id}.ext"), extensions.Split(' '));
        Run(folder, "openssl", $"req -new -key {id}.key -subj /{(name.Length > 0 ? $"CN={name}" : "")} -out {id}.csr");
        var signer = Path.GetFileName(issuer?.Stem) is { } by ? $"-CA {by}.crt -CAkey {by}.key" : $"-key {id}.key";
        Run(folder, "openssl", $"x509 -req -in {id}.csr {signer} -days {days} -extfile {id}.ext -out {id}.crt");
        return new OpenSslCertificate(Path.Combine(folder, id), issuer);
    }

    private static string Run(string folder, string program, string arguments)
    {
        var run = Process.RunAndCaptureText(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        Assert.True(run.ExitStatus.ExitCode == 0, $"{program} {arguments}: {run.StandardError}");
        return run.StandardOutput;
    }
}
