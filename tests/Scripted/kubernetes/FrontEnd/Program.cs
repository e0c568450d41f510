using Actors;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
builder.AddActorsClient("app");

var app = builder.Build();
app.MapPut("/carts/{id}/{item}", (string id, string item, Entities<ICart> carts) => carts[id].Ask(new AddItem(item)));
app.MapGet("/carts/{id}", (string id, Entities<ICart> carts) => carts[id].Ask(new GetItems()));
app.Run();

[Name("carts")]
internal interface ICart;

[Name("add-item")]
internal sealed record AddItem(string Item) : IRequest<CartItems>;

[Name("get-items")]
internal sealed record GetItems : IRequest<CartItems>;

[Name("cart-items")]
internal sealed record CartItems(string[] Items);
