using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;

namespace Actors.Cluster.Tests;

/// <summary>A node or a front end that calls entities as a <see cref="Crowd"/>. It also compiles against release 0.4.0.</summary>
internal static class MarketProgram
{
    [Name("stalls")]
    internal interface IStall;

    public static Task RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        var idleTime = builder.Configuration.GetValue("IdleTime", TimeSpan.FromHours(1));
        if (builder.Configuration["FrontEnd"] is null)
            builder.AddActors("market", market => market.AddEntity<Stall>("stalls", new() { PassivateIdleEntityAfter = idleTime }));
        else
            builder.AddActorsClient("market", market => market.AddNamedTypes(typeof(Stall).Assembly));
        var app = builder.Build();
        app.MapPost("/load", (Load load, Entities<IStall> stalls) => new Crowd(stalls, load).RunAsync());
        return app.RunAsync();
    }

    /// <summary>The body of the reply to a request.</summary>
    public static char LetterOf(long number) => (char)('a' + (number % 26));

    [Name("stall-look")] internal sealed record Look(long Number) : IRequest<Slip>;

    [Name("stall-browse")] internal sealed record Browse(long Number, int Bytes) : IRequest<Slip>;

    [Name("stall-buy")] internal sealed record Purchase(long Number) : IRequest<Slip>;

    [Name("stall-haggle")] internal sealed record Haggle(long Number) : IRequest<Slip>;

    [Name("stall-slip")] internal sealed record Slip(string Stall, long Number, string Body);

    [Name("stall-sold")] private sealed record Sold(long Number);

    [Name("stall-sales")] private sealed record Sales(long Count);

    private sealed class Stall : Entity<Sales>,
        IStall, IHandles<Look, Slip>, IHandles<Browse, Slip>, IHandles<Purchase, Slip>, IHandlesAsync<Haggle, Slip>
    {
        protected override Sales Initial => new(0);

        public Slip Handle(Look request) => SlipFor(request.Number);

        public Slip Handle(Browse request) => SlipFor(request.Number, request.Bytes);

        public Slip Handle(Purchase request)
        {
            Record(new Sold(request.Number));
            return SlipFor(request.Number);
        }

        public async Task<Slip> HandleAsync(Haggle request)
        {
            await Task.Delay(50);
            return SlipFor(request.Number);
        }

        protected override Sales Apply(Sales state, object change) => new(state.Count + 1);

        private Slip SlipFor(long number, int bytes = 1) => new(Id, number, new string(LetterOf(number), bytes));
    }
}
