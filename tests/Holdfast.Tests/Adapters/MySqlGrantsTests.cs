using Holdfast.Adapters.Dumps;

namespace Holdfast.Tests.Adapters;

public sealed class MySqlGrantsTests
{
    [Theory]
    [InlineData(true, "GRANT SELECT, TRIGGER ON *.* TO `u`@`%`")]
    [InlineData(true, @"GRANT ALL PRIVILEGES ON `my\_%`.* TO `u`@`%`")]
    [InlineData(true, "GRANT SELECT ON `my_db`.* TO `u`@`%`", "GRANT TRIGGER ON `my_db`.* TO `role`")]
    [InlineData(false, "GRANT SELECT ON `my_db`.* TO `u`@`%`", "GRANT TRIGGER ON `my%`.* TO `u`@`%`")]
    [InlineData(false, "GRANT TRIGGER ON `my_db`.`t` TO `u`@`%`")]
    [InlineData(false, "GRANT TRIGGER ON `my.db`.* TO `u`@`%`", "GRANT TRIGGER ON `my`.* TO `u`@`%`")]
    [InlineData(false, "GRANT TRIGGER ON *.* TO `u`@`%`", "REVOKE TRIGGER ON `my_db`.* FROM `u`@`%`")]
    public void A_privilege_counts_only_if_it_certainly_covers_the_whole_database(bool has, params string[] grants) =>
        Assert.Equal(has, new MySqlGrants(grants).Has("my_db", "TRIGGER"));
}
