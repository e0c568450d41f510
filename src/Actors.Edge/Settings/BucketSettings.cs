using Actors.Hosting.Configuration;
using Amazon.Runtime;

namespace Actors.Edge.Settings;

/// <summary>A bucket for which this edge may sign requests.</summary>
/// <param name="Endpoint">Null for Amazon's own servers.</param>
/// <param name="Credentials">Null for those that the AWS SDK finds, such as the role of the machine.</param>
internal sealed record BucketSettings(Uri? Endpoint, string Region, AWSCredentials? Credentials)
{
    public static BucketSettings Read(SettingsBlock buckets, string name)
    {
        var block = buckets.Block(name, "endpoint", "region", "access-key", "secret-key");
        var endpoint = !block.Has("endpoint") ? null
            : OriginAddress.Parse(block.Text("endpoint", "")) is { Scheme: not "s3", AbsolutePath: "/" } url ? url
            : throw block.Fault("endpoint", "is not the URL of a server: write such as \"http://127.0.0.1:8333\"");
        return new BucketSettings(
            endpoint,
            endpoint is null || block.Has("region") ? block.Text("region", "the region of the bucket, such as eu-west-1") : "us-east-1",
            block.Has("access-key") || block.Has("secret-key")
                ? new BasicAWSCredentials(
                    block.Text("access-key", "the id of secret-key"), block.Text("secret-key", "the secret of access-key"))
                : null);
    }
}
