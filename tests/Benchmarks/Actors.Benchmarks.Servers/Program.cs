using System.Globalization;
using System.Net;
using Actors.Benchmarks.Servers;
using Garnet;

// The servers that the benchmarks build from libraries. Each prints "ready" when it takes requests, and runs until it is killed.
switch (args)
{
    case ["application", var folder, var own, .. var all]:
        await Application.RunAsync(folder, IPEndPoint.Parse(own), [.. all.Select(IPEndPoint.Parse)]);
        return 0;
    case ["dotnext", var folder, var clientPort, var own, .. var all]:
        await DotNextServer.RunAsync(
            folder, int.Parse(clientPort, CultureInfo.InvariantCulture), IPEndPoint.Parse(own), all.Select(IPEndPoint.Parse));
        return 0;
    case ["garnet", .. var options]:
        using (var garnet = new GarnetServer(options))
        {
            garnet.Start();
            Console.WriteLine("ready");
            await Task.Delay(Timeout.Infinite);
        }

        return 0;
    default:
        Console.Error.WriteLine("the benchmarks start this program: run tests/Benchmarks/Actors.Benchmarks");
        return 2;
}
