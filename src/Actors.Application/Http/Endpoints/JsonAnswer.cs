using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>Answers in JSON. The JSON settings of the application do not apply, because clients rely on the names.</summary>
internal static class JsonAnswer
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    public static Task AnswerAsync<T>(this HttpContext context, T document) =>
        context.Response.WriteAsJsonAsync(document, Options, context.RequestAborted);
}
