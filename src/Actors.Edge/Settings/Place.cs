using System.Globalization;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>Where a viewer or a region is. A file of cities has coordinates. A file of countries has only the codes.</summary>
internal sealed record Place(double? Latitude, double? Longitude, string? Country, string? Continent)
{
    private const double EarthRadius = 6_371;
    private const double WithinCountry = 500;
    private const double WithinContinent = 2_500;

    /// <summary>Roughly the middle of where the people of each continent live.</summary>
    private static readonly Dictionary<string, (double Latitude, double Longitude)> Centres = new()
    {
        ["AF"] = (5, 20),
        ["AN"] = (-80, 170),
        ["AS"] = (25, 100),
        ["EU"] = (50, 12),
        ["NA"] = (38, -97),
        ["OC"] = (-32, 150),
        ["SA"] = (-18, -56),
    };

    private (double Latitude, double Longitude)? Coordinates => (Latitude, Longitude) is ({ } north, { } east) ? (north, east) : null;

    private (double, double)? Guess => Coordinates ?? (Centres.TryGetValue(Continent ?? "", out var centre) ? centre : null);

    /// <summary>Reads the place that a region states.</summary>
    public static Place Read(SettingsBlock places, string region)
    {
        var block = places.Block(region, "latitude", "longitude", "country");
        var country = block.Has("country") ? block.Text("country", "").ToUpperInvariant() : null;
        if (country is not (null or [>= 'A' and <= 'Z', >= 'A' and <= 'Z']))
            throw block.Fault("country", $"= {country} is not the code of a country: write two letters, such as DE");
        return new Place(Degrees("latitude", 90), Degrees("longitude", 180), country, null);

        double Degrees(string key, int most)
        {
            var text = block.Text(key, $"degrees from -{most} to {most}");
            return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var degrees) && Math.Abs(degrees) <= most
                ? degrees
                : throw block.Fault(key, $"= {text} must be a number from -{most} to {most}, negative for the south and the west");
        }
    }

    /// <summary>Reads a record in MaxMind's format. Null if it names no place.</summary>
    public static Place? Of(Dictionary<string, object> record)
    {
        var place = new Place(
            Member("location", "latitude") as double?, Member("location", "longitude") as double?,
            Member("country", "iso_code") as string, Member("continent", "code") as string);
        return place is { Latitude: null, Country: null, Continent: null } ? null : place;

        object? Member(string part, string name) =>
            (record.GetValueOrDefault(part) as IReadOnlyDictionary<string, object>)?.GetValueOrDefault(name);
    }

    /// <summary>Without coordinates, all places in one country are equally near, and so are those on one continent.</summary>
    /// <returns>Null when the distance is unknown.</returns>
    public double? KilometresTo(Place other)
    {
        if ((Coordinates, other.Coordinates) is ({ } here, { } there))
            return Arc(here, there);
        if (Country is not null && Country == other.Country)
            return WithinCountry;
        if (Continent is not null && Continent == other.Continent)
            return WithinContinent;
        return (Guess, other.Guess) is ({ } near, { } far) ? Math.Max(WithinContinent, Arc(near, far)) : null;
    }

    private static double Arc((double Latitude, double Longitude) here, (double Latitude, double Longitude) there)
    {
        var (near, far) = (Math.SinCos(double.DegreesToRadians(here.Latitude)), Math.SinCos(double.DegreesToRadians(there.Latitude)));
        var apart = double.DegreesToRadians(here.Longitude - there.Longitude);
        return EarthRadius * Math.Acos(Math.Clamp((near.Sin * far.Sin) + (near.Cos * far.Cos * Math.Cos(apart)), -1, 1));
    }
}
