namespace Actors.Benchmarks.Delivery;

/// <summary>The receiving process.</summary>
internal static class DeliveryReceiver
{
    /// <summary>The hidden command that runs it: <c>delivery-receiver SYSTEM PORT</c>.</summary>
    public const string Command = "delivery-receiver";

    public const string ReadyLine = "ready to receive";

    public static async Task RunAsync(string system, int port, CancellationToken cancellation)
    {
        using var actors = DeliverySystems.CreateSystem("receiver", system, port);
        DeliverySystems.StartReceiver(actors, system);
        Console.WriteLine(ReadyLine);
        await Task.Delay(Timeout.Infinite, cancellation);
    }
}
