import{e as o,f as r}from"./chunk-LS42YELJ.js";import"./chunk-CWSTCK3B.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
