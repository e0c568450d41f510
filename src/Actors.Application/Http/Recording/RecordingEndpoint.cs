using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http.Recording;

/// <summary>
/// The answer of <c>GET /v1/recording</c>: what this node has recorded. The page in the browser puts the recordings of all nodes together.
/// </summary>
/// <param name="Samples">One for each second.</param>
/// <param name="Trial">What a person does to the node to see what happens. Null when the node did not say it itself.</param>
internal sealed record NodeRecording(IReadOnlyList<Sample> Samples, object? Trial)
{
    /// <summary>The events of any nodes of which this one has heard.</summary>
    public IReadOnlyList<Event> Events { get; init; } = [];

    /// <summary>Null while they are not known.</summary>
    public IReadOnlyList<FailedCheck>? Checks { get; init; }

    /// <summary>Always empty. Without it, a node of 0.5.0 reads no samples of this one.</summary>
    public IReadOnlyList<object> Moments { get; } = [];
}

/// <summary><c>GET /v1/recording?after=SECOND</c>: the samples and events after a second since 1970, from the last 15 minutes.</summary>
internal sealed class RecordingEndpoint(Recorder recorder, NodeChecks? checks = null, UpCluster? up = null)
{
    public NodeRecording After(long second) => new(recorder.SamplesAfter(second), up?.Trial)
    {
        Events = recorder.History.HeardSince(1000 * second),
        Checks = checks?.Latest(),
    };

    public Task GetAsync(HttpContext context) =>
        context.AnswerAsync(After(new Query(context, "after").Number("after", 0, long.MaxValue / 1000, 0)));
}
