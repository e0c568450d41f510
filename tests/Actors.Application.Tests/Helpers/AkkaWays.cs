namespace Actors.Application.Tests;

internal static class AkkaWays
{
    /// <summary>Makes the choices that <c>AddReplication</c> asks for, as an application does that changes nothing.</summary>
    public static ActorsBuilder KeepAkkasWays(this ActorsBuilder app)
    {
        app.FastFailover = app.RequireNames = app.RestrictRemoting = false;
        return app;
    }
}
