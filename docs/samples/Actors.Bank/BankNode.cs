namespace Actors.Bank;

/// <summary>Makes a web application one of the bank's nodes.</summary>
public static class BankNode
{
    /// <summary>The setting <c>Payments</c> has the URL of the payment service.</summary>
    public static WebApplicationBuilder AddBank(this WebApplicationBuilder builder)
    {
        var payments = new Uri(builder.Configuration["Payments"] ?? "http://127.0.0.1:4087");
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddSingleton(_ => new HttpClient { BaseAddress = payments });
        return builder.AddActors("bank", bank => bank
            .AddEntity<Teller>("tellers")
            .AddEntity<Savings>("savings")
            .AddProjection<OrderBook>("totals")
            .AddKeyspace<Account>(Account.Keyspace, keyspace => keyspace with { Shards = 2 })
            .AddEffectHandler<CardPayments>(Account.Keyspace, new() { CallTimeout = TimeSpan.FromSeconds(5) }));
    }
}
