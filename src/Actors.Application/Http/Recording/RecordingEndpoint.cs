using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http.Recording;

/// <summary>
/// The answer of <c>GET /v1/recording</c>: what this node has recorded. The page in the browser puts the recordings of all nodes together.
/// </summary>
/// <param name="Samples">One for each second.</param>
/// <param name="Moments">The changes of roles.</param>
/// <param name="Trial">What a person does to the node to see what happens. Null when the node did not say it itself.</param>
internal sealed record NodeRecording(IReadOnlyList<Sample> Samples, IReadOnlyList<Moment> Moments, object? Trial);

/// <summary>
/// <c>GET /v1/recording?after=SECOND</c>: the samples and changes of roles of this node after a second since 1970, from the last 15
/// minutes.
/// </summary>
internal sealed class RecordingEndpoint(Recorder recorder, UpCluster? up = null)
{
    public NodeRecording After(long second) =>
        new(recorder.SamplesAfter(second), recorder.MomentsAfter(1000 * second), up?.Trial);

    public Task GetAsync(HttpContext context) =>
        context.AnswerAsync(After(new Query(context, "after").Number("after", 0, long.MaxValue / 1000, 0)));
}
