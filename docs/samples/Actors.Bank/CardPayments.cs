using Actors.Typed;

namespace Actors.Bank;

/// <summary>The effect of a payment by card, and the request to the payment service.</summary>
public sealed record Charge(string Order, int Amount);

/// <summary>Charges the cards. After an exception or a crash it is called again, so the service gets the order's key.</summary>
internal sealed class CardPayments(HttpClient service) : IEffectHandler<Charge, AccountCommand>
{
    public async Task<AccountCommand?> HandleAsync(Effect<Charge> effect, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/charges") { Content = JsonContent.Create(effect.Value) };
        request.Headers.Add("Idempotency-Key", Uri.EscapeDataString(effect.Key!));
        using var response = await service.SendAsync(request, cancellation);
        return new Charged(effect.Value.Order, await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellation));
    }
}
