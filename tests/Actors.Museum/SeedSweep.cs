using System.Globalization;
using System.Text.Json;
using Actors.Edge.Simulation;
using Actors.TestKit;

namespace Actors.Museum;

/// <summary>The part that runs in the copied tree, with the mistake in it: seed after seed until a property does not hold.</summary>
internal static class SeedSweep
{
    /// <summary>The program's first argument for this part. The protocol, the first seed and the last seed follow.</summary>
    public const string Command = "sweep-here";

    public static int Run(string protocol, string from, string to)
    {
        Console.WriteLine(JsonSerializer.Serialize(Find(protocol, long.Parse(from, CultureInfo.InvariantCulture), long.Parse(to, CultureInfo.InvariantCulture))));
        return 0;
    }

    /// <summary>Sweeps the source with which this program was built.</summary>
    public static Finding Find(string protocol, long from, long to)
    {
        var sweep = new SwarmSweep(from, to) { Swarm = NetworkSwarm.Find(protocol)!, StopsAtFirst = true };
        sweep.RunAsync().GetAwaiter().GetResult();
        return sweep.Violations is [var found, ..] ? new Finding(found.Failure!.Property, found.Seed) : new Finding(null, to);
    }

    /// <summary>The finding in the output of <see cref="Run"/>; null when there is none.</summary>
    public static Finding? Parse(string output)
    {
        var line = output.Split('\n').FirstOrDefault(line => line.StartsWith('{'));
        return line is null ? null : JsonSerializer.Deserialize<Finding>(line);
    }
}
