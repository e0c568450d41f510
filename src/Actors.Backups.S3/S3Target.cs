using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Actors.Backups.S3;

/// <summary>Keeps backups in a bucket of Amazon S3, or of a server with its API. The bucket must exist.</summary>
/// <remarks>The constructor touches no network. It throws an <see cref="ArgumentException"/> for a wrong address.</remarks>
/// <param name="url"><c>s3://BUCKET</c> or <c>s3://BUCKET/FOLDER</c>.</param>
/// <param name="endpoint">
/// Another server than Amazon's, as <c>https://HOST:PORT</c>. <c>http://</c> works on loopback, and <c>insecure-http://</c> anywhere.
/// </param>
public sealed class S3Target(string url, string? endpoint = null) : IBackupTarget, IDisposable
{
    /// <summary>A download without a byte for this time counts as broken.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly S3Address _address = S3Address.Parse(url, endpoint);
    private readonly Lock _gate = new();
    private AmazonS3Client? _client;
    private bool _isDisposed;
    private volatile bool _hasAnswered;

    /// <inheritdoc/>
    public string Name => $"s3://{_address.Bucket}/{_address.Prefix}".TrimEnd('/');

    /// <summary>By default the AWS SDK finds them: in the environment, in a profile, or in the role of the pod or machine.</summary>
    public AWSCredentials? Credentials { get; init; }

    /// <summary>By default the AWS SDK finds it. With an endpoint, the default is <c>AWS_REGION</c>, or else us-east-1.</summary>
    public string? Region { get; init; }

    /// <inheritdoc/>
    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        // A copy, because a cancelled request may still be sending when the caller uses its buffer again.
        var bytes = content.ToArray();
        return RunAsync(path, (client, key) => client.PutObjectAsync(PutOf(key, bytes), cancellation), cancellation);
    }

    /// <inheritdoc/>
    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation)
    {
        return RunAsync(path, GetAsync, cancellation);

        async Task<byte[]?> GetAsync(AmazonS3Client client, string key)
        {
            using var idle = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            idle.CancelAfter(IdleTimeout);
            try
            {
                using var response = await client.GetObjectAsync(_address.Bucket, key, idle.Token).ConfigureAwait(false);
                if (response.ContentLength < 0 || response.ContentLength > maxBytes)
                    throw new UnreadableFileException($"{path} has {response.ContentLength} bytes, but at most {maxBytes} are expected");
                var content = new byte[response.ContentLength];
                for (var rest = content.AsMemory(); !rest.IsEmpty; idle.CancelAfter(IdleTimeout))
                {
                    var count = await response.ResponseStream.ReadAtLeastAsync(rest, 1, true, idle.Token).ConfigureAwait(false);
                    rest = rest[count..];
                }

                return content;
            }
            catch (AmazonS3Exception e) when (e.ErrorCode is "NoSuchKey")
            {
                return null;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        [.. (await ListEntriesAsync(folder, cancellation).ConfigureAwait(false)).Select(entry => entry.Name)];

    /// <inheritdoc/>
    public Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation)
    {
        return RunAsync(folder, (client, key) => ListPagesAsync(client, folder.Length == 0 ? key : key + "/"), cancellation);

        async Task<IReadOnlyList<TargetEntry>> ListPagesAsync(AmazonS3Client client, string prefix)
        {
            var entries = new List<TargetEntry>();
            var pages = client.Paginators.ListObjectsV2(new() { BucketName = _address.Bucket, Prefix = prefix, Delimiter = "/" });
            await foreach (var page in pages.Responses.WithCancellation(cancellation).ConfigureAwait(false))
            {
                entries.AddRange(page.S3Objects?.Select(file => new TargetEntry(NameOf(file.Key), file.Size, !IsArchived(file))) ?? []);
                entries.AddRange(page.CommonPrefixes?.Select(key => new TargetEntry(NameOf(key))) ?? []);
            }

            return [.. entries.Where(entry => entry.Name.Length > 0).DistinctBy(entry => entry.Name)];

            string NameOf(string key) => key[prefix.Length..].TrimEnd('/');
        }
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string path, CancellationToken cancellation) => RunAsync(path, async (client, key) =>
    {
        try
        {
            return await client.DeleteObjectAsync(_address.Bucket, key, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception e) when (e.ErrorCode is "NoSuchKey")
        {
            return null;        // some servers say so when the SDK has repeated the request
        }
    }, cancellation);

    /// <inheritdoc/>
    public Task<string?> WhyDeletedFilesStayAsync(CancellationToken cancellation) => RunAsync("", async (client, _) =>
    {
        try
        {
            return await S3Versions.WhyKeptAsync(client, _address, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception e) when (e.ErrorCode is "AccessDenied")
        {
            throw new UnreadableFileException("access is denied: allow s3:GetBucketVersioning and s3:GetLifecycleConfiguration", e);
        }
    }, cancellation);

    /// <summary>Closes the connections.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _client?.Dispose();
        }
    }

    private static bool IsArchived(S3Object file) =>
        file.StorageClass == S3StorageClass.Glacier || file.StorageClass == S3StorageClass.DeepArchive;

    private PutObjectRequest PutOf(string key, byte[] content) => new()
    {
        BucketName = _address.Bucket,
        Key = key,
        InputStream = new MemoryStream(content, writable: false),
        UseChunkEncoding = false,
#pragma warning disable CA5351 // It is the checksum that all servers know, and a bucket with Object Lock requires one.
        MD5Digest = Convert.ToBase64String(MD5.HashData(content)),
#pragma warning restore CA5351
    };

    private async Task<T> RunAsync<T>(string path, Func<AmazonS3Client, string, Task<T>> request, CancellationToken cancellation)
    {
        BackupPaths.Require(path);
        try
        {
            // The SDK blocks while it looks for credentials.
            var result = await Task.Run(() => request(Client(), _address.Prefix + path), cancellation).ConfigureAwait(false);
            _hasAnswered = true;
            return result;
        }
        catch (Exception e) when (e is not (OutOfMemoryException or ObjectDisposedException or UnreadableFileException))
        {
            cancellation.ThrowIfCancellationRequested();
            throw S3Failures.Translate(e, _address, path, _hasAnswered);
        }
    }

    private AmazonS3Client Client()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _client ??= Credentials is null ? new AmazonS3Client(Config()) : new AmazonS3Client(Credentials, Config());
        }
    }

    private AmazonS3Config Config()
    {
        // Many other servers lack the newer checksums. Each file of a backup has its own hash anyway.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (_address.Endpoint is not null)
        {
            (config.ServiceURL, config.ForcePathStyle) = (_address.Endpoint, true);
            config.AuthenticationRegion = Region ?? Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1";
        }
        else if (Region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(Region);
        }

        return config;

        static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is [_, ..] value ? value : null;
    }
}
