# SPDX-License-Identifier: MPL-2.0
"""usage: year.py SEED DAYS [WORD…]

Runs an office for DAYS days, and checks it at the end of each month and of the run. The words are a command of
dfs-client that the model does not know about.
"""
import random
import sys
import time
import traceback

from backups import Backups
from case import conclude
from cluster import Violation, client, note, require
from files import Files
from growth import check_audit_log, check_disk_use, check_growth, measure
from people import People
from servers import Clocks, Servers


class Office:
    def __init__(self, seed, days, planted):
        self.rng, self.days, self.clocks, self.months = random.Random(seed), days, Clocks(), []
        self.servers = Servers(self.clocks, certificate_days=90 if days > 90 else 30)
        self.clocks.advance_to(9)
        self.people = People(self.servers, self.rng)
        self.files = Files(self.people, self.rng)
        self.backups = Backups(self.people, self.files, self.rng)
        self.upgrade_day = self.rng.randint(2, max(days // 8, 2))
        self.disk_day = self.rng.randint(self.upgrade_day + 1, max(days * 3 // 4, 3))
        for machine in self.files.machines:
            machine.remount()
        if planted:
            client(*planted)

    def day(self, number):
        is_check = number % 30 == 0 and number + 15 < self.days or number == self.days
        note(f"day {number}")
        self.files.arrive(everyone=is_check or number == self.upgrade_day)
        self.servers.restore_health()
        if number == self.upgrade_day:
            self.servers.upgrade()
            for machine in self.files.machines:
                machine.remount()
        if number == self.disk_day:
            self.servers.break_disk()
        if is_check:
            self.check()
        if self.rng.random() < max(0.1, 12 / self.days):
            self.people.change()
        if self.rng.random() < 0.3:
            self.people.connect(self.rng.choice(self.people.present()), "link")
        self.files.work()
        self.people.check(3)

    def night(self):
        self.files.go_home()
        self.clocks.advance_to(2)
        self.files.nightly[time.strftime("%F", time.gmtime(self.clocks.now()))] = dict(self.files.current)
        self.backups.run()
        self.clocks.advance_to(9)

    def check(self):
        check_audit_log(self.clocks.now())
        self.months.append(measure(self.servers, self.files))
        check_disk_use(self.servers, self.files)
        self.clocks.linger(11 * 60)  # Its missed heartbeats cause surplus replicas, so it follows the measurements.
        self.servers.restore_health()
        self.files.check()
        self.people.check()
        self.backups.check()

    def run(self):
        for number in range(1, self.days):
            self.day(number)
            self.night()
        self.day(self.days)
        check_growth(self.months)
        note(f"checked credentials: {self.people.tally}")
        require(self.days < 30 or len(set(self.servers.remedies)) == 3, f"the health has asked only for {self.servers.remedies}")


def main(seed, days, *planted):
    try:
        Office(seed, int(days), planted).run()
    except Exception as error:
        traceback.print_exc()
        conclude(1, f"violation: {error if isinstance(error, Violation) else repr(error)}")
    conclude(0, f"passed: {days} days")


main(*sys.argv[1:])
