using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;
using Amazon.S3;

namespace Actors.Backups.S3;

/// <summary>Turns the exceptions of the AWS SDK into those of an <see cref="IBackupTarget"/>. Each line keeps the server's text.</summary>
internal static class S3Failures
{
    private const int MostCharacters = 1000;

    /// <param name="hasAnswered">False before the first answer. A server that cannot be reached then probably has another address.</param>
    public static IOException Translate(Exception failure, S3Address address, string path, bool hasAnswered)
    {
        var line = AdviceFor(failure, address, path) is { } advice ? $"{advice} ({TextOf(failure)})" : TextOf(failure);
        if (failure is AmazonS3Exception { ErrorCode: "InvalidObjectState" })
            return new UnreadableFileException(line, failure);
        return IsTransient(failure, hasAnswered) ? new TransientTargetException(line, failure) : new IOException(line, failure);
    }

    private static bool IsTransient(Exception? failure, bool hasAnswered) => failure switch
    {
        null or FileNotFoundException => false,
        AmazonServiceException { ErrorCode: "RequestTimeout" or "BadDigest" or "IncompleteBody" or "OperationAborted" } => true,
        AmazonServiceException { StatusCode: > HttpStatusCode.OK and var code } => (int)code is 408 or 429 or 500 or 502 or 503 or 504,
        HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded } => true,
        HttpRequestException or SocketException => hasAnswered,
        IOException or TimeoutException or OperationCanceledException => true,
        _ => IsTransient(failure.InnerException, hasAnswered),
    };

    private static string TextOf(Exception failure)
    {
        var text = failure switch
        {
            AmazonServiceException { ErrorCode: [_, ..] code } => $"{code}: {failure.Message}",
            HttpRequestException => failure.GetBaseException().Message,
            OperationCanceledException => "the server has stopped sending",
            _ => failure.Message,
        };
        return text[..Math.Min(text.Length, MostCharacters)].ReplaceLineEndings(" ").Trim();
    }

    private static string? AdviceFor(Exception failure, S3Address address, string path) => failure switch
    {
        AmazonS3Exception { ErrorCode: "NoSuchBucket" } => $"the bucket '{address.Bucket}' does not exist: check its name, or create it",
        AmazonS3Exception { ErrorCode: "InvalidAccessKeyId" or "SignatureDoesNotMatch" } =>
            "the credentials are wrong: check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        AmazonS3Exception { ErrorCode: "AccessDenied" } =>
            "access is denied: backups need s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject",
        AmazonS3Exception { ErrorCode: "InvalidObjectState" } => $"{path} is archived: restore it in S3, and remove the lifecycle rule",
        AmazonS3Exception { StatusCode: HttpStatusCode.MovedPermanently } => "the bucket is in another region: set AWS_REGION",
        HttpRequestException => $"{address.Endpoint ?? "Amazon S3"} cannot be reached",

        // The SDK has no types for these two. Their texts only select the advice.
        AmazonClientException when failure.Message.Contains("No RegionEndpoint", StringComparison.Ordinal) =>
            "the region is unknown: set AWS_REGION, or give an endpoint",
        AmazonClientException when failure.Message.Contains("resolve AWS credentials", StringComparison.Ordinal) =>
            "there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a profile or a role",
        _ => null,
    };
}
