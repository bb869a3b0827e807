package os

func sim_ignoreSIGSYS()  {}
func sim_restoreSIGSYS() {}
