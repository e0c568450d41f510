using System.Net;
using Amazon.S3;
using Amazon.S3.Model;

namespace Actors.Backups.S3;

/// <summary>Finds out whether a bucket keeps the versions of deleted files. It deletes none, because they may be a protection.</summary>
internal static class S3Versions
{
    /// <inheritdoc cref="IBackupTarget.WhyDeletedFilesStayAsync"/>
    public static async Task<string?> WhyKeptAsync(AmazonS3Client client, S3Address address, CancellationToken cancellation)
    {
        try
        {
            var answer = await client.GetBucketVersioningAsync(address.Bucket, cancellation).ConfigureAwait(false);
            var status = answer.VersioningConfig?.Status;
            if (status != VersionStatus.Enabled && status != VersionStatus.Suspended)
                return null;
        }
        catch (AmazonS3Exception e) when (e.StatusCode is HttpStatusCode.NotImplemented)
        {
            return null;        // the server has no versioning
        }

        var rules = await RulesAsync(client, address, cancellation).ConfigureAwait(false);
        return rules.Exists(rule => ExpiresAll(rule, address.Prefix))
            ? null
            : "the bucket has versioning, so give it a lifecycle rule with NoncurrentVersionExpiration for all files of the backups";
    }

    private static async Task<List<LifecycleRule>> RulesAsync(AmazonS3Client client, S3Address address, CancellationToken cancellation)
    {
        try
        {
            var answer = await client.GetLifecycleConfigurationAsync(address.Bucket, cancellation).ConfigureAwait(false);
            return answer.Configuration?.Rules ?? [];
        }
        catch (AmazonS3Exception e) when (e.ErrorCode is "NoSuchLifecycleConfiguration")
        {
            return [];
        }
    }

    private static bool ExpiresAll(LifecycleRule rule, string folder)
    {
        var expiresEachVersion = rule.NoncurrentVersionExpiration is { NoncurrentDays: > 0, NewerNoncurrentVersions: null or 0 };
#pragma warning disable CS0618 // Rules that older tools have written have their prefix there.
        var covers = folder.StartsWith(rule.Prefix ?? "", StringComparison.Ordinal)
            && Covers(rule.Filter?.LifecycleFilterPredicate, folder);
#pragma warning restore CS0618
        return rule.Status == LifecycleRuleStatus.Enabled && expiresEachVersion && covers;
    }

    // A filter by tags or by size leaves files out.
    private static bool Covers(LifecycleFilterPredicate? filter, string folder) => filter switch
    {
        null => true,
        LifecyclePrefixPredicate only => folder.StartsWith(only.Prefix ?? "", StringComparison.Ordinal),
        LifecycleAndOperator all => all.Operands?.TrueForAll(each => Covers(each, folder)) ?? true,
        _ => false,
    };
}
