namespace Actors.Benchmarks.Shops;

/// <summary>One node of a system whose users have a unique address, and are listed by their city, the newest first.</summary>
internal interface IUsers
{
    /// <param name="isIndexed">False stores the same user in a type without indexes.</param>
    Task RegisterAsync(string id, string mail, string city, bool isIndexed);

    Task<string?> FindAsync(string mail);

    Task<IEnumerable<ListedUser>> PageAsync(string city, int size);
}

internal sealed record ListedUser(string Id, string City, long Since, string Name);

internal static class UserRoutes
{
    public static void MapUsers(this WebApplication app)
    {
        app.MapPut("/users/{id}/{mail}/{city}", (string id, string mail, string city, IUsers users) =>
            users.RegisterAsync(id, mail, city, isIndexed: true));
        app.MapPut("/plain-users/{id}/{mail}/{city}", (string id, string mail, string city, IUsers users) =>
            users.RegisterAsync(id, mail, city, isIndexed: false));
        app.MapGet(
            "/mails/{mail}", async (string mail, IUsers users) => await users.FindAsync(mail) ?? throw new KeyNotFoundException(mail));
        app.MapGet("/cities/{city}", (string city, IUsers users) => users.PageAsync(city, size: 20));
    }
}
