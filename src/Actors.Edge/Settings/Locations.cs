using System.Collections.Concurrent;
using System.Net;
using Akka.Configuration;
using MaxMind.Db;

namespace Actors.Edge.Settings;

/// <summary>Finds the edge that is nearest to an address, by a file in MaxMind's format. Any thread may use it.</summary>
internal sealed class Locations
{
    private readonly string _file;
    private readonly string _setting;
    private volatile Edition _edition;

    /// <param name="setting">Names the file in errors.</param>
    /// <exception cref="ConfigurationException">The file cannot be used.</exception>
    public Locations(string file, string setting)
    {
        (_file, _setting) = (file, setting);
        _edition = Load();
    }

    /// <summary>Reads the file again if it has changed.</summary>
    /// <exception cref="ConfigurationException">Once for each file that cannot be used. The earlier content stays.</exception>
    public void Renew()
    {
        if (File.GetLastWriteTimeUtc(_file) is var written && written == _edition.Written)
            return;
        _edition = _edition with { Written = written };
        _edition = Load();
    }

    public bool Knows(IPAddress edge) => _edition.PlaceOfEdge(edge) is not null;

    /// <param name="stated">The places of some regions. They go before the file.</param>
    /// <param name="scope">So many leading bits of the viewer's address decide the result.</param>
    /// <returns>Several when they are equally near. None when the file places the viewer or all edges nowhere.</returns>
    public string[] NearestRegions(
        IPAddress viewer, IEnumerable<(string Region, IPAddress? Address)> edges, IReadOnlyDictionary<string, Place> stated, out int scope)
    {
        var edition = _edition;
        if (edition.Find(viewer, out scope) is not { } place)
            return [];
        var distances =
            from edge in edges
            let ofEdge = stated.GetValueOrDefault(edge.Region) ?? (edge.Address is null ? null : edition.PlaceOfEdge(edge.Address))
            let distance = ofEdge?.KilometresTo(place)
            where distance is not null
            group edge.Region by distance;
        return [.. distances.MinBy(regions => regions.Key)?.Distinct() ?? []];
    }

    // A mapped file would end the process when an update overwrites it.
    private Edition Load()
    {
        try
        {
            var written = File.GetLastWriteTimeUtc(_file);
            return new Edition(new Reader(_file, FileAccessMode.Memory), written);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDatabaseException or DeserializationException
            or ArgumentException)
        {
            throw new ConfigurationException($"{_setting} = {_file} must be an unpacked file in MaxMind's format (.mmdb): {e.Message}");
        }
    }

    private sealed record Edition(Reader Reader, DateTime Written)
    {
        private readonly ConcurrentDictionary<IPAddress, Place?> _edges = [];

        public Place? PlaceOfEdge(IPAddress edge) => _edges.GetOrAdd(edge, address => Find(address, out _));

        public Place? Find(IPAddress address, out int scope)
        {
            (address, scope) = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, 0);
            if (Reader.Metadata.IPVersion == 4 && address.AddressFamily != IPAddress.Any.AddressFamily)
                return null;
            try
            {
                return Reader.Find<Dictionary<string, object>>(address, out scope) is { } record ? Place.Of(record) : null;
            }
            catch (Exception e) when (e is InvalidDatabaseException or DeserializationException)
            {
                return null;        // a damaged record must not fail the request
            }
        }
    }
}
