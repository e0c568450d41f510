using System.Diagnostics;
using Actors.Replication.Operations;

namespace Actors.Benchmarks.Shops;

/// <param name="City">Empty for a user who has left.</param>
[Name("user")] public sealed record Profile(string Mail = "", string Name = "", string City = "", long Since = 0) : IRequest<bool>;

[Name("by-mail"), UniqueIndex] public sealed record ByMail([IndexKey] string Mail);

[Name("by-city")] public sealed record ByCity([IndexKey] string City, [IndexKey(Descending = true)] long Since, string Name);

public class PlainUser : Entity<Profile>, IHandles<Profile, bool>
{
    public bool Handle(Profile request)
    {
        Record(request);
        return true;
    }

    protected override Profile Apply(Profile state, object change) => (Profile)change;
}

public sealed class User : PlainUser, IIndexes<Profile, ByMail>, IIndexes<Profile, ByCity>
{
    public static void Index(Profile state, ICollection<ByMail> rows) => rows.Add(new(state.Mail));

    public static void Index(Profile state, ICollection<ByCity> rows)
    {
        if (state.City.Length > 0)
            rows.Add(new(state.City, state.Since, state.Name));
    }
}

internal sealed class AkkaUsers(Entities<User> users, Entities<PlainUser> plain, EntityIndex<ByMail> mails, EntityIndex<ByCity> cities)
    : IUsers
{
    public Task RegisterAsync(string id, string mail, string city, bool isIndexed) =>
        (isIndexed ? users[id] : plain[id]).Ask(new Profile(mail, $"user {id}", city, DateTime.UtcNow.Ticks));

    public async Task<string?> FindAsync(string mail) => (await mails.FindAsync(row => row.Mail == mail))?.Id;

    public async Task<IEnumerable<ListedUser>> PageAsync(string city, int size) =>
        (await cities.Where(row => row.City == city).PageAsync(size)).Items
            .Select(item => new ListedUser(item.Id, item.Row.City, item.Row.Since, item.Row.Name));

    /// <summary>Writes many users without HTTP. Those in the city <c>open</c> leave it again, except the first twenty.</summary>
    public async Task<bool> FillAsync(string prefix, int from, int to, bool closes)
    {
        await Parallel.ForAsync(from, to, new ParallelOptions { MaxDegreeOfParallelism = 128 }, async (each, _) =>
        {
            await RegisterAsync($"{prefix}{each}", $"{prefix}{each}", closes ? "open" : $"city{each % 100}", isIndexed: true);
            if (closes && each >= 20 + 5_000)
                await RegisterAsync($"{prefix}{each - 5_000}", $"{prefix}{each - 5_000}", city: "", isIndexed: true);
        });
        return true;
    }

    /// <summary>The seconds in which the index of cities is built again.</summary>
    public async Task<double> RebuildAsync()
    {
        using var http = new HttpClient();
        var time = Stopwatch.StartNew();
        (await http.PostAsync($"http://127.0.0.1:{ShopStatus.ApiPort}/v1/journals/persistence/index/rebuild?name=by-city", null))
            .EnsureSuccessStatusCode();
        while (true)
        {
            try
            {
                await cities.CountAsync();
                return time.Elapsed.TotalSeconds;
            }
            catch (OperationFailedException e) when (e.Outcome is Replication.Outcome.Unavailable)
            {
                // The query has waited for its five seconds.
            }
        }
    }
}
