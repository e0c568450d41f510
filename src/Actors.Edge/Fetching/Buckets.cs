using System.Collections.Concurrent;
using System.Net;
using System.Text.RegularExpressions;
using Actors.Edge.Settings;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>Signs requests for single objects in the buckets that the edge's own settings list.</summary>
internal sealed partial class Buckets(IReadOnlyDictionary<string, BucketSettings> listed)
{
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<string, AmazonS3Client> _clients = [];

    /// <summary>The answer to a request that the edge does not sign. Null if the request reads one object below the folder.</summary>
    public static HttpResponseMessage? Refusal(HttpMethod method, ReadOnlySpan<char> path)
    {
        if (method.Method is not ("GET" or "HEAD"))
        {
            var text = new StringContent("A bucket is only read.\n") { Headers = { Allow = { "GET", "HEAD" } } };
            return new(HttpStatusCode.MethodNotAllowed) { Content = text };
        }

        var name = Uri.UnescapeDataString(path);
        return OriginAddress.MayLeaveFolder(path) || name.Any(char.IsControl)
            || name.Split('/', '\\').Skip(1).Any(part => part is "" or ".")
            ? Error(HttpStatusCode.NotFound)
            : null;
    }

    /// <summary>The errors and redirects of a bucket name the bucket, and may repeat the signed request. No viewer gets them.</summary>
    public static HttpResponseMessage Adapt(HttpResponseMessage response)
    {
        var status = response.StatusCode;
        var isFolder = response.Content.Headers.NonValidated.TryGetValues("Content-Type", out var type)
            && type.ToString() is "application/x-directory" or "httpd/unix-directory";
        if (isFolder || !(response.IsSuccessStatusCode || status is HttpStatusCode.NotModified))
        {
            var error = Error(isFolder ? HttpStatusCode.NotFound : status < HttpStatusCode.BadRequest ? HttpStatusCode.BadGateway : status);
            if (error.StatusCode is HttpStatusCode.RequestedRangeNotSatisfiable)
                error.Content.Headers.ContentRange = response.Content.Headers.ContentRange;
            response.Dispose();
            return error;
        }

        foreach (var (name, _) in response.Headers.NonValidated.ToArray())
        {
            if (HeaderOfBucket().IsMatch(name))
                response.Headers.Remove(name);
        }

        return response;
    }

    /// <exception cref="HttpRequestException">The edge has no credentials.</exception>
    public async Task<HttpRequestMessage> SignAsync(OutgoingRequest request, string origin, string path, CancellationToken cancellation)
    {
        var bucket = OriginAddress.BucketOf(origin);
        var wanted = new GetPreSignedUrlRequest
        {
            BucketName = bucket,
            Key = Uri.UnescapeDataString(OriginAddress.FolderOf(origin) + path)[1..],
            Verb = request.Method == HttpMethod.Head ? HttpVerb.HEAD : HttpVerb.GET,
            Protocol = listed[bucket].Endpoint is { Scheme: "http" } ? Protocol.HTTP : Protocol.HTTPS,
            Expires = DateTime.UtcNow + Validity,
        };
        var headers = new HeaderDictionary();
        foreach (var name in Validators.Conditions)
            headers[name] = request.Headers[name];
        try
        {
            // The SDK blocks its thread while it looks for credentials.
            var url = Task.Run(() => _clients.GetOrAdd(bucket, CreateClient).GetPreSignedURLAsync(wanted), cancellation);
            return new OutgoingRequest(request.Method, headers).To(await url.WaitAsync(cancellation));
        }
        catch (Exception e) when (e is AmazonClientException or AmazonServiceException)
        {
            throw new HttpRequestException($"buckets.{bucket} needs access-key and secret-key: {e.Message.Split('\n')[0]}");
        }
    }

    /// <summary>Each provider has its own prefix for metadata, which can name the uploader.</summary>
    [GeneratedRegex("^x-(amz|goog|[a-z0-9]+-meta)-", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HeaderOfBucket();

    private static HttpResponseMessage Error(HttpStatusCode status) => new(status)
    {
        Content = new StringContent(
            status is HttpStatusCode.NotFound ? "There is no such object.\n" : "The bucket does not send this object.\n"),
    };

    private AmazonS3Client CreateClient(string name)
    {
        var bucket = listed[name];
        var config = bucket.Endpoint is { } endpoint
            ? new AmazonS3Config { ServiceURL = endpoint.AbsoluteUri, ForcePathStyle = true, AuthenticationRegion = bucket.Region }
            : new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(bucket.Region) };
        return bucket.Credentials is null ? new AmazonS3Client(config) : new AmazonS3Client(bucket.Credentials, config);
    }
}
