using System.Text.Json;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Hosting.Configuration;
using Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Certificates;

/// <summary>Stores the certificates of a single edge in one file of a folder.</summary>
internal sealed class FolderCertificates : ICertificateStore
{
    private readonly AcmeSettings _settings;
    private readonly string _file;
    private readonly string[] _hosts;
    private volatile ServedCertificates _served = ServedCertificates.None;
    private Content _content = new([], []);

    private FolderCertificates(AcmeSettings settings, string folder, string[] hosts)
    {
        (_settings, _file, _hosts) = (settings, Path.Combine(folder, "acme.json"), hosts);
        Durable.CreateDirectory(folder);
        if (File.Exists(_file))
            Use(Json.Read<Content>(File.ReadAllBytes(_file)));
        else
            Store(_content);
    }

    public ServedCertificates Served => _served;

    private IReadOnlyList<HostCertificate> Wanted => [.. _hosts.Select(host => _content.Hosts.GetValueOrDefault(host) ?? new(host))];

    /// <param name="hasFiles">Certificate files serve the hosts for which none can be ordered.</param>
    /// <returns>Null without the block <c>acme</c>.</returns>
    public static FolderCertificates? Open(SettingsBlock edge, IReadOnlyList<string> hosts, bool hasFiles)
    {
        if (AcmeSettings.Read(edge, "folder") is not { } settings)
            return null;
        if (!hosts.Any(HostNames.IsOrderable))
            throw edge.Fault("hosts", "has no name to order a certificate for: add one, such as www.example.com");
        if (!hasFiles && hosts.FirstOrDefault(host => !HostNames.IsOrderable(host)) is { } other)
            throw edge.Fault("hosts", $"has {other}, for which no certificate can be ordered: name a file for it in http.certificate");
        string[] names = [.. hosts.Where(HostNames.IsOrderable).Select(host => Distribution.HostName(edge, "hosts", host)).Distinct()];
        var folder = edge.Block("acme").Text("folder", "the folder in which the edge keeps its certificates");
        try
        {
            return new FolderCertificates(settings, Path.GetFullPath(folder), names);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or ArgumentException)
        {
            var reason = e is JsonException ? "acme.json is damaged" : e.Message;
            throw edge.Block("acme").Fault("folder", $"= {folder} cannot be used ({reason}): repair it, or name another folder");
        }
    }

    /// <summary>Says the state of each certificate, and then orders until the stop or a failure of the disk.</summary>
    public async Task OrderAsync(TimeProvider time, ILogger log, CancellationToken stop)
    {
        using var http = _settings.Connect();
        var orders = new CertificateOrders(_settings, this, http, time, log);
        foreach (var record in Wanted)
            orders.Log(record);
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
            await orders.AdvanceAsync(stop);
        }
    }

    public Task<IReadOnlyList<HostCertificate>> WantedAsync() => Task.FromResult(Wanted);

    // The caller may be on a thread that serves sockets, which must not wait for the disk.
    public Task<HostCertificate> WriteAsync(HostCertificate record) => Task.Run(() =>
    {
        Store(_content with { Hosts = new(_content.Hosts) { [record.Host] = record with { Revision = record.Revision + 1 } } });
        return _content.Hosts[record.Host];
    });

    public Task<SealedKey> AccountKeyAsync(string name, SealedKey proposed) => Task.Run(() =>
    {
        if (!_content.Accounts.ContainsKey(name))
            Store(_content with { Accounts = new(_content.Accounts) { [name] = proposed } });
        return _content.Accounts[name];
    });

    public Task<string?> ObstacleAsync(HostCertificate record) => Task.FromResult<string?>(null);

    private void Store(Content content)
    {
        Durable.ReplaceFile(_file, Json.Write(content));
        Use(content);
    }

    private void Use(Content content)
    {
        _content = content;
        _served = new ServedCertificates(Wanted, _settings.Seal, _served);
    }

    private sealed record Content(Dictionary<string, SealedKey> Accounts, Dictionary<string, HostCertificate> Hosts);
}
