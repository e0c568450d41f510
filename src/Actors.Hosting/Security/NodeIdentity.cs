using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting.Connections;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace Actors.Hosting;

/// <summary>The certificate and token of a node or a client application, and the certificates that it trusts.</summary>
/// <remarks>
/// The files are in a folder that <c>actors certs new</c> creates: <c>NAME.pem</c>, <c>NAME.key</c>, <c>trusted.pem</c> with the certificates of all, and
/// <c>token</c> for the HTTP API. Or cert-manager writes the folder: <c>tls.crt</c>, <c>tls.key</c>, and <c>ca.crt</c> with the
/// authorities. Replaced certificates are used within seconds, and the connections of peers that are no longer trusted are closed. A new
/// token needs a restart. With a list and only <see cref="ToSetup"/> and <see cref="ToConfig"/>, so does the certificate of Akka.Remote.
/// </remarks>
public sealed class NodeIdentity
{
    /// <summary>The name of the file with the certificates of all.</summary>
    public const string TrustedFile = "trusted.pem";

    /// <summary>The name of the file with the token.</summary>
    public const string TokenFile = "token";

    /// <summary>The name of a client node's files. Its certificate from an authority may have any names.</summary>
    internal const string Client = "client";

    private const string IssuedFile = "tls.crt";
    private const string IssuedKeyFile = "tls.key";
    private const int MinTokenLength = 16;
    private const int MaxTold = 1000;
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<string, long> _told = [];     // when each warning was last logged; a refused node tries about twice a second
    private readonly TimeProvider _time;
    private readonly string _folder;
    private readonly string _name;
    private readonly CertificateFile _atStart;
    private readonly PeerConnections _connections;
    private volatile Files _files;
    private volatile string? _fault;        // why the files could not be used at the last look
    private long _lookedAt;

    /// <summary>As <see cref="Load"/>; <paramref name="time"/> tells when to look at the files again.</summary>
    internal NodeIdentity(string folder, string name, TimeProvider time)
    {
        _time = time;
        _lookedAt = time.GetTimestamp();
        _folder = folder;
        _name = name;
        _files = Read(folder, name);
        _atStart = _files.Own;
        _connections = new PeerConnections(PresentTrust, time);
        Token = ReadToken(folder);
    }

    /// <summary>The node's own certificate, with its key.</summary>
    public X509Certificate2 Certificate => _files.Own.Certificate;

    /// <summary>The certificates of <c>trusted.pem</c>. The node also accepts those of its authorities.</summary>
    public PinnedCertificates Trusted => _files.Trust.Pinned;

    /// <summary>The bearer token that clients of the HTTP API must send. Empty when the folder has none.</summary>
    public string Token { get; }

    /// <summary>How long before it expires a certificate is reported.</summary>
    public static TimeSpan ReportedBefore { get; } = TimeSpan.FromDays(30);

    /// <summary>When the first certificate in use expires: the one in the files, or the one from the start, which Akka.Remote still sends.</summary>
    internal DateTimeOffset Until => !IsRenewedEverywhere && _atStart.Until < _files.Own.Until ? _atStart.Until : _files.Own.Until;

    /// <summary>True when Akka.Remote takes the present certificate for each connection.</summary>
    internal bool IsRenewedEverywhere { get; set; }

    /// <summary>True when the nodes let this process only call entities and use topics.</summary>
    internal bool IsCallsOnly => CallsOnly.Marks(Certificate);

    private bool IsIssued => _files.Trust.NeedsAuthority(Certificate);

    /// <summary>Reads <paramref name="name"/>'s files in <paramref name="folder"/>.</summary>
    /// <exception cref="ConfigurationException">A file is missing or does not fit the others, or the certificate is not valid now. The message is one line that
    /// names the file.</exception>
    public static NodeIdentity Load(string folder, string name) => new(folder, name, TimeProvider.System);

    /// <summary>
    /// Settings that make Akka.Remote send this certificate and accept only trusted ones, in both directions. Also needs
    /// <see cref="ToConfig"/>.
    /// </summary>
    public DotNettySslSetup ToSetup() => new(_atStart.Certificate, suppressValidation: false, requireMutualAuthentication: true, Accepts);

    /// <summary>
    /// Switches TLS on for Akka.Remote. With an authority, Akka.Remote then also sends intermediate and renewed certificates, and downloads
    /// none. Also needs <see cref="ToSetup"/>.
    /// </summary>
    public Config ToConfig() => ConfigurationFactory.ParseString($$"""
        akka.remote.dot-netty.tcp {
          enable-ssl = on
          {{(_files.Trust.HasAuthorities ? $"transport-class = \"{typeof(StreamTransport).FullName}, Actors.Hosting\"" : "")}}
        }
        """);

    /// <summary>The settings of an HTTP server for its next connection. They contain the certificate that is in the files now, with its intermediate ones.</summary>
    public SslServerAuthenticationOptions ToServerOptions() => new() { ServerCertificateContext = PresentChain() };

    /// <summary>The token in <paramref name="folder"/>; empty when there is none.</summary>
    /// <exception cref="ConfigurationException">The token is too short.</exception>
    public static string ReadToken(string folder)
    {
        var file = Path.Combine(folder, TokenFile);
        if (!File.Exists(file))
            return "";
        var token = File.ReadAllText(file).Trim();
        return token.Length >= MinTokenLength && token.All(c => c is > ' ' and < '\u007f') ? token
            : throw new ConfigurationException($"{file} contains no valid token: it needs at least {MinTokenLength} printable characters without spaces, as 'actors certs new' creates it");
    }

    /// <summary>The certificate that is in the files now, with its intermediate ones.</summary>
    internal SslStreamCertificateContext PresentChain()
    {
        Renew();
        return _files.Own.Context;
    }

    /// <summary>Like <see cref="ToServerOptions"/>, but with the whole chain of the file. So it cannot check clients.</summary>
    internal SslServerAuthenticationOptions ToOneWayOptions()
    {
        Renew();
        return new() { ServerCertificateContext = _files.Own.ServerContext };
    }

    /// <summary>The TLS of further connections between nodes. It logs nothing.</summary>
    internal ConnectionTls ToConnectionTls() => new(own: null, Accepts, NoLogger.Instance);

    /// <summary>Refuses a listed certificate that was made for another machine. One from an authority names the node instead.</summary>
    /// <exception cref="ConfigurationException">The certificate does not name <paramref name="host"/>.</exception>
    internal void RequireHost(string setting, string host)
    {
        if (!IsIssued && !Certificate.MatchesHostname(host))
            throw new ConfigurationException($"{setting} = {host}: the certificate {Certificate.Subject} is not for this host, but for {Names(Certificate)}");
    }

    /// <summary>Checks the files. Once a day, logs what an operator should do about them.</summary>
    internal void Report(ILoggingAdapter log)
    {
        Renew();
        if (_fault is { } fault)
            Warn(log, Day, fault, $"the certificates in {_folder} were replaced, but the new ones cannot be used: {fault}");
        if (IsCallsOnly && Token.Length > 0)
            Warn(log, Day, TokenFile, $"{Path.Combine(_folder, TokenFile)} gives all rights, and a thin client needs none: remove it");
        if (Until - _time.GetUtcNow() > ReportedBefore)
            return;
        var advice = _files.Own.Until > Until
            ? $"restart this process, so that Akka.Remote uses the new one in {_folder}"
            : IsIssued ? $"put a new one from the authority with its key into {_folder}"
            : $"add a new one to {Path.Combine(_folder, TrustedFile)} on all nodes, then put it with its key into {_folder} on this node";
        Warn(log, Day, advice,
            $"{PinnedCertificates.NameOf(Certificate)}: the certificate expires on {Until.UtcDateTime:yyyy-MM-dd HH:mm} UTC: {advice}");
    }

    /// <summary>Checks the certificate of a peer, and closes its connection when the files no longer trust it.</summary>
    /// <param name="connection">Null in Akka's own transport, which cannot close one.</param>
    /// <param name="admitsCallsOnly">True only where the caller limits what such a peer may do.</param>
    internal bool Accepts(
        X509Certificate2? certificate, X509Chain? chain, string peer, PeerConnection? connection, bool admitsCallsOnly, ILoggingAdapter log)
    {
        Report(log);
        var (own, trust, _) = _files;

        // Akka's own transport sends no intermediate certificates. They are often the same as this node's.
        List<X509Certificate2> intermediates = [.. chain?.ChainPolicy.ExtraStore ?? [], .. own.Context.IntermediateCertificates];
        var refusal = admitsCallsOnly ? trust.ClientRefusal(certificate, intermediates) : trust.Refusal(certificate, intermediates);
        if (refusal is not null)
            Warn(log, Minute, refusal, $"refused the certificate of {peer}: {refusal}");
        else if (connection is not null)
            _connections.Add(connection, peer, [certificate!, .. intermediates], trust, log);
        return refusal is null;
    }

    private bool Accepts(X509Certificate2? certificate, X509Chain? chain, string peer, SslPolicyErrors errors, ILoggingAdapter log) =>
        Accepts(certificate, chain, peer, connection: null, admitsCallsOnly: false, log);

    private CertificateTrust PresentTrust()
    {
        Renew();
        return _files.Trust;
    }

    /// <summary>Loads replaced files, unless they were checked a few seconds ago. While the new files do not fit together, the old ones stay in use.</summary>
    private void Renew()
    {
        var now = _time.GetTimestamp();
        var last = Interlocked.Read(ref _lookedAt);
        if (_time.GetElapsedTime(last, now) < LookAgain || Interlocked.CompareExchange(ref _lookedAt, now, last) != last)
            return;
        try
        {
            if (!HashOf(_folder, _name).SequenceEqual(_files.Hash))
                _files = Read(_folder, _name);
            _fault = null;
        }
        catch (ConfigurationException e)
        {
            _fault = e.Message;
        }
    }

    private void Warn(ILoggingAdapter log, TimeSpan pause, string key, string text)
    {
        if (!log.IsWarningEnabled || (_told.TryGetValue(key, out var last) && _time.GetElapsedTime(last) < pause))
            return;
        if (_told.Count >= MaxTold)
            _told.Clear();      // strangers choose the names in refused certificates, so the memory must be bounded
        _told[key] = _time.GetTimestamp();
        log.Warning("{0}", text);
    }

    /// <summary>A hash that changes when a file is replaced. Empty when a file cannot be read. <see cref="Read"/> explains why.</summary>
    private static byte[] HashOf(string folder, string name)
    {
        try
        {
            var (own, key) = OwnFiles(folder, name);
            var files = new[] { TrustedFile, own, key }.Select(file => Path.Combine(folder, file));
            files = files.Append(CertificateTrust.AuthoritiesIn(folder) ?? "");
            return SHA256.HashData([.. files.SelectMany(file => SHA256.HashData(File.Exists(file) ? File.ReadAllBytes(file) : []))]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static Files Read(string folder, string name)
    {
        var hash = HashOf(folder, name);
        if (CertificateTrust.AuthoritiesIn(folder) is null && !File.Exists(Path.Combine(folder, TrustedFile)))
            _ = Existing(folder, File.Exists(Path.Combine(folder, IssuedFile)) ? CertificateTrust.IssuerFile : TrustedFile, name);
        var trust = CertificateTrust.Load(folder);
        var (certificate, key) = OwnFiles(folder, name);
        var file = Existing(folder, certificate, name);
        var own = CertificateFile.Read(file, Existing(folder, key, name));
        if (CallsOnly.Marks(own.Certificate) && name != Client)
            throw new ConfigurationException($"{file}: {CallsOnly.RefusalOf(own.Certificate)}: give {name} the certificate of a node");
        if (trust.ClientRefusal(own.Certificate, own.Context.IntermediateCertificates) is { } refusal)
            throw new ConfigurationException($"{file}: {refusal}: no other node would accept it");
        if (trust.NeedsAuthority(own.Certificate) && name != Client && !Covers(own.Certificate, name))
        {
            throw new ConfigurationException(
                $"{file} is not for {name}, but for [{Names(own.Certificate)}]: it needs the DNS name {name}, {name}.DOMAIN or *.DOMAIN");
        }

        return new Files(own, trust, hash);
    }

    private static (string Certificate, string Key) OwnFiles(string folder, string name) =>
        !File.Exists(Path.Combine(folder, name + ".pem")) && File.Exists(Path.Combine(folder, IssuedFile))
            ? (IssuedFile, IssuedKeyFile)
            : (name + ".pem", name + ".key");

    /// <summary>True when a DNS name begins with the labels of <paramref name="node"/>. A wildcard stands for the first label.</summary>
    private static bool Covers(X509Certificate2 certificate, string node) => certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames())
        .Select(name => name.StartsWith("*.", StringComparison.Ordinal) ? node.Split('.')[0] + name[1..] : name)
        .Any(name => $"{name}.".StartsWith($"{node}.", StringComparison.OrdinalIgnoreCase));

    private static string Names(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(n => n.EnumerateDnsNames().Concat(n.EnumerateIPAddresses().Select(ip => ip.ToString())));
        return string.Join(", ", names);
    }

    private static string Existing(string folder, string name, string node)
    {
        var file = Path.Combine(folder, name);
        return File.Exists(file) ? file : throw new ConfigurationException($"actors.tls.folder = {folder}: there is no {file}; 'actors certs new {folder} {node}=HOST' creates a set for development");
    }

    private sealed record Files(CertificateFile Own, CertificateTrust Trust, byte[] Hash);
}
