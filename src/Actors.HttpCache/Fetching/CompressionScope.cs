namespace Actors.HttpCache.Fetching;

/// <summary>Which texts of a path the cache compresses.</summary>
internal enum CompressionScope
{
    None,

    /// <summary>For one user, only scripts, styles and fonts. The length of another text could betray a secret in it (BREACH).</summary>
    WithoutSecrets,

    All,
}
