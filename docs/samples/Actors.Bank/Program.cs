using Actors.Bank;

if (args is ["payments"])
{
    await MockPaymentService.Create(port: 4087, seed: 1).RunAsync();
    return;
}

var bank = WebApplication.CreateBuilder(args).AddBank().Build();
bank.MapBank();
await bank.RunAsync();
