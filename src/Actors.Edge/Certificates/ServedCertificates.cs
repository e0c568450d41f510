using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Certificates;

/// <summary>The ordered certificates and the open challenges at one edge. A change makes a new object.</summary>
internal sealed class ServedCertificates
{
    private const string ChallengePath = "/.well-known/acme-challenge/";

    /// <summary>Keeps the edge's report small.</summary>
    private const int MaxReported = 5;

    private readonly Dictionary<string, (string Chain, SslStreamCertificateContext Context)> _byHost = [];
    private readonly Dictionary<string, byte[]> _answers = [];      // by path
    private readonly HostCertificate[] _urgent;

    /// <param name="seal">Null on an edge without a secret.</param>
    /// <param name="before">Its certificate stays in use if a new one cannot be opened.</param>
    public ServedCertificates(IReadOnlyList<HostCertificate> records, KeySeal? seal, ServedCertificates? before)
    {
        Records = records;
        _urgent = [.. records.OrderBy(record => record.Error is null).ThenBy(record => record.Issued?.Until).Take(MaxReported)];
        foreach (var answer in records.Select(record => record.Attempt?.Answer).OfType<string>())
            _answers[ChallengePath + answer.Split('.')[0]] = Encoding.ASCII.GetBytes(answer);
        foreach (var record in records)
        {
            if (before is not null && before._byHost.TryGetValue(record.Host, out var known))
                _byHost[record.Host] = known;
            if (record.Issued is not { } issued || issued.Chain == _byHost.GetValueOrDefault(record.Host).Chain)
                continue;
            try
            {
                var context = issued.Open(record.Host, seal ?? throw new CryptographicException("its settings lack the block acme"));
                _byHost[record.Host] = (issued.Chain, context);
            }
            catch (CryptographicException e)
            {
                Trouble ??= $"cannot use the certificate of {record.Host}: {e.Message}";
            }
        }
    }

    public static ServedCertificates None { get; } = new([], null, null);

    public IReadOnlyList<HostCertificate> Records { get; }

    /// <summary>Names the first certificate that cannot be opened.</summary>
    public string? Trouble { get; }

    /// <summary>A few certificates: those with errors, and then those that expire first.</summary>
    public IReadOnlyList<CertificateStatus> MostUrgent(DateTimeOffset now) => [.. _urgent.Select(each => CertificateStatus.Of(each, now))];

    /// <param name="fromFile">Serves when the ordered certificate is missing, or has expired because its renewals fail.</param>
    public SslStreamCertificateContext? Of(string host, SslStreamCertificateContext? fromFile = null, DateTimeOffset now = default) =>
        _byHost.GetValueOrDefault(host).Context is not { } ordered ? fromFile
        : ordered.TargetCertificate.NotAfter < now ? fromFile ?? ordered
        : ordered;

    /// <returns>Null unless the request is for an open challenge. Other tokens may be those of the origin.</returns>
    public Task? AnswerChallenge(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (!_answers.TryGetValue(request.Path.Value ?? "", out var answer) || !HttpMethods.IsGet(request.Method))
            return null;
        (response.ContentType, response.ContentLength, response.Headers.CacheControl) = ("text/plain", answer.Length, "no-store");
        return response.Body.WriteAsync(answer).AsTask();
    }
}
