namespace Actors.Prices;

[Name("products")] public interface IProduct;

[Name("raise-price")] public sealed record RaisePrice(long Cents) : IRequest<long>;
[Name("get-price")] public sealed record GetPrice : IRequest<long>;
[Name("invalidated")] public sealed record Invalidated(string Key);
