using System.Collections.Concurrent;
using Microsoft.AspNetCore.Mvc;

namespace Actors.Bank;

/// <summary>Stands in for a payment service. It fails and hangs, also after it has charged, and counts the charges of each order.</summary>
public static class MockPaymentService
{
    /// <summary>Builds the service on a port of the loopback address.</summary>
    public static WebApplication Create(int port, int seed)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        var (service, random) = (builder.Build(), new Random(seed));
        var charges = new ConcurrentDictionary<string, (string Order, string Receipt)>();
        service.Urls.Add($"http://127.0.0.1:{port}");
        service.MapGet("/charges", () => charges.Values.CountBy(charge => charge.Order).ToDictionary());
        service.MapPost("/charges", async ([FromHeader(Name = "Idempotency-Key")] string key, Charge charge, CancellationToken gone) =>
        {
            int fate;
            lock (random)
                fate = random.Next(100);
            if (fate < 5)
                return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
            var receipt = charges.GetOrAdd(key, (charge.Order, $"{Guid.NewGuid()}")).Receipt;
            await Task.Delay(fate < 7 ? Timeout.Infinite : 300, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return fate < 12 ? Results.StatusCode(StatusCodes.Status502BadGateway) : Results.Text(receipt);
        });
        return service;
    }
}
