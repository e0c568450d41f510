namespace Actors.Hosting.Http;

/// <summary>Adds routes and data of the page from outside this package. Register it as a singleton.</summary>
/// <remarks>It is created when the routes are mapped. The actor system may not run yet, so its constructor must not need it.</remarks>
internal interface IApiFeature
{
    IEnumerable<ApiRoute> Routes { get; }

    /// <summary>Events for the page, by name. Each is sent as JSON when it has changed.</summary>
    IEnumerable<(string Name, object Data)> PageData() => [];
}
