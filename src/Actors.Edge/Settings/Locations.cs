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

    /// <param name="scope">So many leading bits of the viewer's address decide the result.</param>
    /// <returns>Several when they are equally near. None when the file places the viewer or all edges nowhere.</returns>
    public string[] NearestRegions(IPAddress viewer, IEnumerable<(string Region, IPAddress Address)> edges, out int scope)
    {
        var edition = _edition;
        if (edition.Find(viewer, out scope) is not { } place)
            return [];
        var distances =
            from edge in edges
            let distance = edition.PlaceOfEdge(edge.Address)?.KilometresTo(place)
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

    /// <summary>A file of cities has coordinates. A file of countries has only the codes.</summary>
    private sealed record Place(double? Latitude, double? Longitude, string? Country, string? Continent)
    {
        private const double EarthRadius = 6_371;
        private const double WithinCountry = 500;
        private const double WithinContinent = 2_000;

        public static Place? Of(Dictionary<string, object> record)
        {
            var place = new Place(
                Member("location", "latitude") as double?, Member("location", "longitude") as double?,
                Member("country", "iso_code") as string, Member("continent", "code") as string);
            return place is { Latitude: null, Country: null, Continent: null } ? null : place;

            object? Member(string part, string name) =>
                (record.GetValueOrDefault(part) as IReadOnlyDictionary<string, object>)?.GetValueOrDefault(name);
        }

        /// <returns>Null when the distance is unknown.</returns>
        public double? KilometresTo(Place other) => Arc(other) * EarthRadius
            ?? (Country is not null && Country == other.Country ? WithinCountry
            : Continent is not null && Continent == other.Continent ? WithinContinent
            : null);

        private double? Arc(Place other)
        {
            if ((Latitude, other.Latitude, Longitude - other.Longitude) is not ({ } here, { } there, { } apart))
                return null;
            var (near, far) = (Math.SinCos(double.DegreesToRadians(here)), Math.SinCos(double.DegreesToRadians(there)));
            return Math.Acos(Math.Clamp((near.Sin * far.Sin) + (near.Cos * far.Cos * Math.Cos(double.DegreesToRadians(apart))), -1, 1));
        }
    }
}
