using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The protecting settings that are written in one block. Those that it inherits are left out.</summary>
/// <param name="Methods">Null for all.</param>
/// <param name="SkipsCache">True for <c>cache = off</c>.</param>
internal sealed record Guards(
    ViewerLimits? Limits, string? SignedBy, bool IsHttpsOnly, IReadOnlyList<string>? Methods, long? MaxUpload, bool SkipsCache,
    bool HasBypassCookies)
{
    public static readonly Guards None = new(null, null, false, null, null, false, false);

    /// <param name="behavior">As it was read from <paramref name="own"/>.</param>
    public static Guards WrittenIn(SettingsBlock own, Behavior behavior) => new(
        ViewerLimits.Read(_ => own),
        own.Has("signed-by") ? behavior.SignedBy : null,
        own.Has("https-only") && behavior.IsHttpsOnly,
        own.Has("methods") ? behavior.Methods : null,
        own.Has("max-upload") ? behavior.MaxUpload : null,
        own.Has("cache") && !behavior.Cache.IsCached,
        own.Has("bypass-cookies") && behavior.BypassCookies is not null);

    /// <summary>True when these guards keep out a viewer whom <paramref name="other"/> lets in.</summary>
    public bool KeepOutMoreThan(Behavior other)
    {
        if (other.Limits is { IsClosed: true })
            return false;
        var lacksSignature = SignedBy is not null && other.SignedBy != SignedBy;
        var lacksHttps = IsHttpsOnly && !other.IsHttpsOnly;
        return lacksSignature || lacksHttps || Limits?.KeepOutMoreThan(other.Limits) is true;
    }
}
