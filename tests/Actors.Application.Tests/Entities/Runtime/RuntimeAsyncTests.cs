using System.Reflection;
using Actors.Application.Tests.Contracts;
using Akka.Configuration;

namespace Actors.Application.Tests.Durable;

/// <summary>An application may turn on runtime async, with which the compiler makes no state machines.</summary>
[Gate]
public sealed class RuntimeAsyncTests : NotebookTest
{
    private const string Shop = """
        [Name("shop-add")] public record Add(long Count) : IRequest<long>;
        [Name("shop-added")] public record Added(long Count);
        public class Cart : Entity<long>.WithEvents<Added>, IHandlesAsync<Add, long>
        {
            protected override long Apply(long sum, Added change) => sum + change.Count;
            public async Task<long> HandleAsync(Add add)
            {
                await Task.Yield();
                Record(new Added(add.Count));
                await Task.Delay(1).ConfigureAwait(false);
                Record(new Added(add.Count));
                return add.Count > 0 ? State : throw Refuse("too few");
            }
        }
        public static class Program
        {
            public static void Declare(ActorsBuilder shop) => shop.AddEntity<Cart>("carts", shards: 1);
            public static async Task<long> AddAsync(IServiceProvider all, long count) =>
                await all.GetService<Entities<Cart>>()["ann"].Ask(new Add(count));
        }
        """;

    [Fact]
    public async Task A_handler_records_after_each_await_and_a_refusal_undoes_that()
    {
        var release = CompiledCode.Of(Shop, runtimeAsync: true);
        Assert.True(release.GetType("Cart")!.GetMethod("HandleAsync")!.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async));
        var add = release.GetType("Program")!.GetMethod("AddAsync")!.CreateDelegate<Func<IServiceProvider, long, Task<long>>>();
        await StartAsync(CompiledCode.DeclarationIn(release));

        Assert.Equal(2, await add(App.Web.Services, 1));
        Assert.Equal("too few", (await Assert.ThrowsAnyAsync<Exception>(() => add(App.Web.Services, -5))).Message);
        await StartAsync(CompiledCode.DeclarationIn(release));

        Assert.Equal(6, await add(App.Web.Services, 2));
    }

    [Fact]
    public async Task An_async_void_method_still_fails_the_start()
    {
        var source = Shop.Replace("protected override", "async void Later() => await Task.Yield(); protected override");

        var start = StartAsync(CompiledCode.DeclarationIn(CompiledCode.Of(source, runtimeAsync: true)));

        Assert.Contains("Later is async void", (await Assert.ThrowsAsync<ConfigurationException>(() => start)).Message);
    }
}
