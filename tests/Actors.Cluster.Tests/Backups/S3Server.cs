using Actors.Backups.S3;
using Amazon.Runtime;
using Amazon.S3;

namespace Actors.Cluster.Tests;

/// <summary>SeaweedFS on loopback, with the bucket <c>backups</c>. Neither it nor its clients ask another host.</summary>
public sealed class S3Server : IDisposable
{
    private const string User = "tester";
    private const string Secret = "only-for-tests";
    private const string Region = "us-east-1";

    private static readonly string[] Services = ["s3", "master", "volume", "filer"];

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(2 * Services.Length);
    private readonly LoggedProcess _process;

    public S3Server()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        File.WriteAllText(_folder.File("users.json"), $$"""
            { "identities": [
              { "name": "tester", "credentials": [{ "accessKey": "{{User}}", "secretKey": "{{Secret}}" }],
                "actions": ["Read", "Write", "List"] },
              { "name": "admin", "credentials": [{ "accessKey": "admin", "secretKey": "{{Secret}}" }], "actions": ["Admin"] }
            ] }
            """);
        string[] command =
        [
            "weed", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
            $"-dir={_folder.Path}", "-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=0",
            "-s3", "-s3.config=users.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
            .. Services.Select((name, i) => $"-{name}.port={_port + (2 * i)}"),
            .. Services.Select((name, i) => $"-{name}.port.grpc={_port + (2 * i) + 1}"),
        ];
        _process = new LoggedProcess(command, _folder.File("log"), _folder.Path);
    }

    /// <summary>The beginning of the command line of a client.</summary>
    public static IReadOnlyList<string> WithCredentials { get; } =
    [
        "env", "-u", "AWS_SESSION_TOKEN", "-u", "AWS_PROFILE", "AWS_EC2_METADATA_DISABLED=true",
        $"AWS_ACCESS_KEY_ID={User}", $"AWS_SECRET_ACCESS_KEY={Secret}", $"AWS_REGION={Region}",
    ];

    public string Endpoint => $"http://127.0.0.1:{_port}";

    /// <summary>The HOCON that lets an edge read the bucket.</summary>
    public string BucketSettings =>
        $$"""buckets.backups { endpoint = "{{Endpoint}}", region = {{Region}}, access-key = {{User}}, secret-key = {{Secret}} }""";

    public AmazonS3Client CreateAdmin() => new(
        new BasicAWSCredentials("admin", Secret),
        new AmazonS3Config { ServiceURL = Endpoint, AuthenticationRegion = Region, ForcePathStyle = true, MaxErrorRetry = 0 });

    /// <summary>Starts the server, unless it runs.</summary>
    public async Task StartAsync()
    {
        Needs.SeaweedFs();
        if (_process.IsRunning)
            return;
        _process.Start();
        using var admin = CreateAdmin();
        await RealCluster.UntilAsync("SeaweedFS stores a file", async () =>
        {
            Assert.True(_process.IsRunning, _process.Log);
            try
            {
                if ((await admin.ListBucketsAsync()).Buckets is null or [])
                    await admin.PutBucketAsync("backups");
                return await admin.PutObjectAsync(new() { BucketName = "backups", Key = "ready", ContentBody = "yes" });
            }
            catch (Exception e) when (e is HttpRequestException or AmazonServiceException)
            {
                return null;
            }
        });
    }

    public async Task<S3Target> TargetAsync(string url, string user = User, string secret = Secret)
    {
        await StartAsync();
        return new S3Target(url, Endpoint) { Credentials = new BasicAWSCredentials(user, secret), Region = Region };
    }

    public void Pause() => _process.Send(Signal.Stop);

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Dispose();
        _folder.Dispose();
    }
}
