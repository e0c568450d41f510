using System.IO.Hashing;
using System.Net.Security;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Hosting;
using Actors.Storage;
using Actors.Storage.Platform;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Hosting;

/// <summary>The files of an edge. The file <c>state</c> has an XxHash3 of the rest, and then JSON.</summary>
internal sealed class EdgeFolder(string folder, string certificates, ILogger log) : IEdgeDisk
{
    private const int HashBytes = 8;

    private readonly string _file = Path.GetFullPath(Path.Combine(folder, "state"));
    private readonly Dictionary<string, CertificateFile> _certificates = [];

    /// <summary>Frees some space on the disk. False if there is no more to free.</summary>
    public Func<bool> MakeRoom { get; init; } = () => false;

    public EdgeState Read()
    {
        if (!File.Exists(_file))
            return EdgeState.Empty;
        var content = File.ReadAllBytes(_file).AsSpan();
        if (content.Length > HashBytes && content.StartsWith(XxHash3.Hash(content[HashBytes..])))
            return Json.Read<EdgeState>(content[HashBytes..]);
        log.LogWarning("{File} is damaged: the edge gets its settings again, and drops its copies", _file);
        return EdgeState.Empty;
    }

    public Task<bool> WriteAsync(EdgeState state) => Task.Run(() =>
    {
        try
        {
            var json = Json.Write(state);
            Replace([.. XxHash3.Hash(json), .. json]);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("{File} cannot be written ({Reason}): the edge applies changes, but confirms none", _file, e.Message);
            return false;
        }
    });

    public SslStreamCertificateContext Certificate(string name)
    {
        var file = Path.Combine(certificates, name);
        _certificates[name] = _certificates.GetValueOrDefault(name)?.Renewed() ?? CertificateFile.Read(file + ".pem", file + ".key");
        return _certificates[name].ServerContext;
    }

    private void Replace(byte[] content)
    {
        while (true)
        {
            try
            {
                Durable.CreateDirectory(Path.GetDirectoryName(_file)!);
                Durable.ReplaceFile(_file, content);
                return;
            }
            catch (IOException e) when (IFileSystem.Local.IsFull(e) && MakeRoom())
            {
                log.LogWarning("The disk is full: the oldest copies make room for {File}", _file);
            }
        }
    }
}
