using Actors.Backups;
using Actors.Backups.S3;
using Amazon.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>The AWS SDK against a scripted server on loopback, for answers that SeaweedFS does not give.</summary>
[Collection(nameof(MostlyWaiting))]
public sealed class S3AnswersTests : IAsyncLifetime
{
    private readonly WebApplication _server;

    public S3AnswersTests()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add("http://127.0.0.1:0");
        _server.Map("/backups/{status:int}/{code}", (int status, string code) =>
            Results.Text($"<Error><Code>{code}</Code><Message>The server's own words.</Message></Error>", "text/xml", null, status));
    }

    private string Url => _server.Urls.Single();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _server.DisposeAsync().AsTask();

    [Fact]
    public async Task A_server_may_answer_a_repeated_deletion_with_404()
    {
        using var target = await StartAsync();

        await target.DeleteAsync("404/NoSuchKey", default);

        await Targets.FailsAsync("the bucket 'backups' does not exist", target.DeleteAsync("404/NoSuchBucket", default));
    }

    [Theory, Gate]
    [InlineData(503, "SlowDown", true)]
    [InlineData(403, "AccessDenied", false)]
    [InlineData(403, "InvalidObjectState", false)]
    [InlineData(507, "StorageFull", false)]
    public async Task A_failure_keeps_the_text_of_the_server_and_says_whether_it_may_pass(int status, string code, bool isTransient)
    {
        using var target = await StartAsync();

        var failure = await Assert.ThrowsAnyAsync<IOException>(() => target.ReadAsync($"{status}/{code}", 1, default));

        Assert.Contains($"{code}: The server's own words.", failure.Message);
        Assert.Equal(isTransient, failure is TransientTargetException);
    }

    [Theory, Gate]
    [InlineData("", null, null)]
    [InlineData("Enabled", null, "NoncurrentVersionExpiration")]
    [InlineData("Suspended", null, "NoncurrentVersionExpiration")]
    [InlineData("Enabled", "<Status>Enabled</Status><Filter><Prefix></Prefix></Filter>", null)]
    [InlineData("Enabled", "<Status>Enabled</Status><Filter><Prefix>shop/</Prefix></Filter>", null)]
    [InlineData("Enabled", "<Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter>", "NoncurrentVersionExpiration")]
    [InlineData("Enabled", "<Status>Enabled</Status><Prefix>logs/</Prefix>", "NoncurrentVersionExpiration")]
    [InlineData("Enabled", "<Status>Enabled</Status><Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>", "lifecycle rule")]
    [InlineData("Enabled", "<Status>Disabled</Status><Filter></Filter>", "NoncurrentVersionExpiration")]
    [InlineData("Enabled", "denied", "rules cannot be read: s3://backups/shop: access is denied: allow s3:GetBucketVersioning")]
    public async Task A_target_says_when_no_rule_expires_the_versions_of_removed_backups(string versioning, string? rule, string? advice)
    {
        const string Expiry = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>";
        var status = versioning is "" ? "" : $"<Status>{versioning}</Status>";
        _server.MapGet("/backups", (HttpRequest request) => rule switch
        {
            _ when request.Query.ContainsKey("versioning") => Xml($"<VersioningConfiguration>{status}</VersioningConfiguration>", 200),
            null => Xml("<Error><Code>NoSuchLifecycleConfiguration</Code></Error>", 404),
            "denied" => Xml("<Error><Code>AccessDenied</Code></Error>", 403),
            _ => Xml($"<LifecycleConfiguration><Rule>{rule}{Expiry}</Rule></LifecycleConfiguration>", 200),
        });
        using var target = await StartAsync("s3://backups/shop");

        var line = await BackupAdvice.OnVersionsAsync(target);

        Assert.Equal(advice is null, line is null);
        Assert.Contains(advice ?? "", line ?? "");

        static IResult Xml(string text, int code) => Results.Text(text, "text/xml", null, code);
    }

    [Fact]
    public async Task A_download_that_breaks_off_is_a_transient_failure()
    {
        _server.MapGet("/backups/chunk", (HttpResponse response) =>
        {
            response.ContentLength = 100;
            return response.WriteAsync("only a part");
        });
        using var target = await StartAsync();

        await Assert.ThrowsAsync<TransientTargetException>(() => target.ReadAsync("chunk", 100, default));
    }

    [Fact]
    public async Task A_listing_shows_which_storage_classes_can_be_read()
    {
        string[] classes = ["STANDARD", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"];
        var rows = classes.Select(name => $"<Contents><Key>{name}</Key><Size>1</Size><StorageClass>{name}</StorageClass></Contents>");
        _server.MapGet("/backups", () => Listing(string.Concat(rows)));
        using var target = await StartAsync();

        Assert.Equal([true, true, false, false], (await target.ListEntriesAsync("", default)).Select(entry => entry.IsReadable));
    }

    [SkippableFact, Gate]
    public async Task A_command_signs_with_the_role_of_an_SSO_profile()
    {
        Needs.GnuTools();
        var expiration = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        var role = new { accessKeyId = "of-the-role", secretAccessKey = "dummy", sessionToken = "dummy", expiration };
        _server.MapGet("/federation/credentials", () => Results.Json(new { roleCredentials = role }));
        _server.MapGet("/backups", (HttpRequest request) =>
            $"{request.Headers.Authorization}".Contains(role.accessKeyId, StringComparison.Ordinal) ? Listing("") : Results.BadRequest());
        await _server.StartAsync();
        using var home = new Scratch();
        var cache = Directory.CreateDirectory(home.File(".aws/sso/cache")).FullName;
        await File.WriteAllTextAsync(home.File(".aws/config"), $"""
            [profile ops]
            sso_session = firm
            sso_account_id = 111111111111
            sso_role_name = ops
            [sso-session firm]
            sso_region = us-east-1
            sso_start_url = {Url}/start
            """);
        await File.WriteAllTextAsync(
            Path.Combine(cache, "d340949e974e2927a82574196497892f16292449.json"),       // the SHA-1 of the session's name
            $$"""{"accessToken": "dummy", "expiresAt": "2099-01-01T00:00:00Z", "region": "us-east-1", "startUrl": "{{Url}}/start"}""");
        string[] environment =
        [
            "env", "-i", $"PATH={Environment.GetEnvironmentVariable("PATH")}", $"HOME={home.Path}", "AWS_EC2_METADATA_DISABLED=true",
            "AWS_PROFILE=ops", "AWS_REGION=us-east-1", $"AWS_ENDPOINT_URL={Url}",
        ];

        await NodeProgram.RunAsync([.. environment, .. NodeProgram.Built, "backups", "list", "s3://backups", "--endpoint", Url], home.Path)
            .SucceedsAsync();
    }

    private static IResult Listing(string rows) => Results.Text($"<ListBucketResult>{rows}</ListBucketResult>", "text/xml");

    private async Task<S3Target> StartAsync(string url = "s3://backups")
    {
        await _server.StartAsync();
        return new S3Target(url, Url) { Credentials = new BasicAWSCredentials("tester", "for-tests"), Region = "us-east-1" };
    }
}
